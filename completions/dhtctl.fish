# SPDX-License-Identifier: BSD-2-Clause
# Completions of dhtctl(8) for fish.

# Runs a dhtctl command, and prints what the pattern captures in each line of its JSON output.
# Prints nothing if no daemon answers.
function __dhtctl_words -a command pattern
    set -l socket
    set -l words (commandline -opc)
    for i in (seq (count $words))
        switch $words[$i]
            case -s --socket
                set socket -s $words[(math $i + 1)]
            case '--socket=*'
                set socket $words[$i]
        end
    end
    timeout 1 dhtctl $socket -o json $command 2>/dev/null | sed -n 's/^ *'$pattern'.*/\1/p'
end

function __dhtctl_settings
    __dhtctl_words config '"path": "\([a-z_.]*\)"'
end

function __dhtctl_peers
    __dhtctl_words peers '"address": "\([0-9a-fA-F.:]*\)"'
end

# Completes the actions of 'dhtctl keys', and after one the ids of the keys.
function __dhtctl_keys
    set -l words (commandline -opc)
    if contains -- $words[-1] use remove
        __dhtctl_words keys '"id": "\([0-9a-f]*\)"'
    else
        printf '%s\n' list add use remove save
    end
end

# Whether the command is one of these words; 'none' where there is none yet.
function __dhtctl_at
    set -l words (commandline -opc)
    set -l value
    for word in $words[2..-1]
        if set -q value[1]
            set value
        else if contains -- $word -s --socket -o --output
            set value $word
        else if not string match -q -- '-*' $word
            contains -- $word $argv
            return
        end
    end
    test "$argv" = none
end

complete -c dhtctl -f
complete -c dhtctl -s s -l socket -r -F -d "The daemon's control socket"
complete -c dhtctl -s o -l output -x -a 'table json' -d 'Output format'
complete -c dhtctl -s h -l help -d Help
complete -c dhtctl -s V -l version -d 'Show the version'

complete -c dhtctl -n '__dhtctl_at none' -a init -d 'Create a cluster on this machine'
complete -c dhtctl -n '__dhtctl_at none' -a join -d 'Join a cluster'
complete -c dhtctl -n '__dhtctl_at none' -a token -d 'The token with which others join'
complete -c dhtctl -n '__dhtctl_at none' -a status -d 'Show the health of the server'
complete -c dhtctl -n '__dhtctl_at none' -a peers -d 'The other servers of the cluster'
complete -c dhtctl -n '__dhtctl_at none' -a partitions -d 'Show how many partitions each server owns'
complete -c dhtctl -n '__dhtctl_at none' -a stats -d 'Show the counters, or rates with --watch'
complete -c dhtctl -n '__dhtctl_at none' -a metrics -d 'Counters and state for Prometheus'
complete -c dhtctl -n '__dhtctl_at none' -a lookup -d 'Show the providers that this server has for a hash'
complete -c dhtctl -n '__dhtctl_at none' -a explain -d 'Show which servers store a hash'
complete -c dhtctl -n '__dhtctl_at none' -a export -d 'Write all records of this server to a file'
complete -c dhtctl -n '__dhtctl_at none' -a import -d 'Merge the records of an export'
complete -c dhtctl -n '__dhtctl_at none' -a config -d 'Show the settings in use'
complete -c dhtctl -n '__dhtctl_at none' -a reload -d 'Reload the configuration'
complete -c dhtctl -n '__dhtctl_at none' -a shutdown -d 'Stop the server'
complete -c dhtctl -n '__dhtctl_at none' -a wait -d 'Wait until the server is up'
complete -c dhtctl -n '__dhtctl_at none' -a drain -d 'Move all records to the other servers'
complete -c dhtctl -n '__dhtctl_at none' -a undrain -d 'Cancel a drain'
complete -c dhtctl -n '__dhtctl_at none' -a add-peer -d 'Ask another server to join'
complete -c dhtctl -n '__dhtctl_at none' -a drop-peer -d 'Remove a dead server from the cluster'
complete -c dhtctl -n '__dhtctl_at none' -a keys -d 'List or change the keys of the cluster'
complete -c dhtctl -n '__dhtctl_at none' -a log-level -d 'Show or change the log level'
complete -c dhtctl -n '__dhtctl_at none' -a monitor -d 'Follow the log'
complete -c dhtctl -n '__dhtctl_at none' -a keygen -d 'Make a key for a cluster'
complete -c dhtctl -n '__dhtctl_at none' -a hash-password -d 'Hash a password for dht.conf'
complete -c dhtctl -n '__dhtctl_at none' -a report -d 'An archive for a bug report'

complete -c dhtctl -n '__dhtctl_at init join' -l share -x -a '(__fish_complete_directories)' \
    -d 'Share this folder'
complete -c dhtctl -n '__dhtctl_at init join' -l follow -x -d 'Keep the newest release of this channel'
complete -c dhtctl -n '__dhtctl_at init join' -l run -x -d 'Run this after each switch'
complete -c dhtctl -n '__dhtctl_at init' -l encrypt -d 'Make a share key: only its holders get files'
complete -c dhtctl -n '__dhtctl_at token' -l client -d 'For dht join, without the cluster key'
complete -c dhtctl -n '__dhtctl_at init join' -l force -d 'Replace conflicting settings'
complete -c dhtctl -n '__dhtctl_at init join' -s t -l timeout -x -d 'How long to wait (30s)'
complete -c dhtctl -n '__dhtctl_at partitions' -s l -l list -d 'List every partition'
complete -c dhtctl -n '__dhtctl_at stats' -s a -l all -d 'Also show counters that are 0'
complete -c dhtctl -n '__dhtctl_at stats' -s w -l watch -d 'Print rates at each interval'
complete -c dhtctl -n '__dhtctl_at stats' -s i -l interval -x -d 'Time between lines of --watch (1s)'
complete -c dhtctl -n '__dhtctl_at stats monitor' -s n -l count -x -d 'Stop after this many lines'
complete -c dhtctl -n '__dhtctl_at export import' -l format -x -a 'ndjson compact' -d 'Format of the export'
complete -c dhtctl -n '__dhtctl_at import' -l force -d 'Also restore records withdrawn since the export'
complete -c dhtctl -n '__dhtctl_at import' -s p -l partial -d 'Accept an incomplete export'
complete -c dhtctl -n '__dhtctl_at export import' -F
complete -c dhtctl -n '__dhtctl_at config' -l changed -d 'Only settings that differ from their default'
complete -c dhtctl -n '__dhtctl_at config' -a '(__dhtctl_settings)' -d Setting
complete -c dhtctl -n '__dhtctl_at reload' -l dry-run -d 'Only show what would change'
complete -c dhtctl -n '__dhtctl_at reload' -s q -l quiet -d 'Print nothing'
complete -c dhtctl -n '__dhtctl_at wait' -s m -l members -x -d 'Number of servers to wait for (1)'
complete -c dhtctl -n '__dhtctl_at wait' -l healthy -d 'Until it is safe to stop the next server'
complete -c dhtctl -n '__dhtctl_at wait' -s t -l timeout -x -d 'How long to wait (30s, for a cluster 10m)'
complete -c dhtctl -n '__dhtctl_at drain' -s t -l timeout -x -d 'How long to wait (10m)'
complete -c dhtctl -n '__dhtctl_at drop-peer' -a '(__dhtctl_peers)' -d Server
complete -c dhtctl -n '__dhtctl_at drop-peer' -l dead -d 'Remove all dead or stopped servers'
complete -c dhtctl -n '__dhtctl_at keys' -s f -l key-file -r -F -d 'File with the key to add'
complete -c dhtctl -n '__dhtctl_at keys' -a '(__dhtctl_keys)'
complete -c dhtctl -n '__dhtctl_at log-level' -a 'error warning notice info debug'
complete -c dhtctl -n '__dhtctl_at monitor' -s l -l level -x -a 'error warning notice info debug' \
    -d 'Lowest level to show'
complete -c dhtctl -n '__dhtctl_at hash-password' -l password-file -r -F -d 'Read the password from this file'
complete -c dhtctl -n '__dhtctl_at report' -s f -l file -r -F -d 'File to create'
