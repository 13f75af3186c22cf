# SPDX-License-Identifier: BSD-2-Clause
# Completions of dht(1) and dhtctl(8) for fish. The programs answer: see src/tools/lib/cli/completion.h.

function __dht_complete -a program
    set -l words (commandline -opc)
    set -l current (commandline -ct)
    set -l answer
    command -q $program
    and set answer (command $program __complete $words[2..] "$current" 2>/dev/null)
    or set answer :files
    set -l option (string match -r -- '^--[^=]*=' "$current")
    switch "$answer"
        case :files
            # fish completes files for a command that it does not know.
            complete -C "__dht_unknown $current"
        case :folders
            complete -C "__dht_unknown $current" | string match -- '*/'
        case :hosts
            printf '%s\n' "$option"(__fish_print_hostnames)
        case '*'
            printf '%s\n' "$option"$answer
            # A path is completed as for any other program.
            string match -qr -- '^(--[^=]*=)?[.~]|/' "$current"
            and complete -C "__dht_unknown $current"
    end
end

# This file is installed under the name of each program.
set -l program (string replace .fish '' (status basename))
complete -c $program -f -a "(__dht_complete $program)"
