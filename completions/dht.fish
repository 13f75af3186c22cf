# SPDX-License-Identifier: BSD-2-Clause
# Completions of dht(1) for fish.

function __dht_profiles
    set -l folder ~/.config
    set -q XDG_CONFIG_HOME; and set folder $XDG_CONFIG_HOME
    sed -n 's/^[[:space:]]*\[profile[[:space:]]\{1,\}\([^]]*\)\].*/\1/p' \
        {/usr/local,}/etc/dht/client.ini $folder/dht/client.ini 2>/dev/null
end

# Whether the command is one of these words; 'none' where there is none yet.
function __dht_at
    set -l words (commandline -opc)
    set -l value
    for word in $words[2..-1]
        if set -q value[1]
            set value
        else if contains -- $word -S --server -p --profile -o --output --timeout --tries --key
            set value $word
        else if not string match -q -- '-*' $word
            contains -- $word $argv
            return
        end
    end
    test "$argv" = none
end

complete -c dht -f
complete -c dht -s S -l server -x -a '(__fish_print_hostnames)' -d 'Servers, tried in this order'
complete -c dht -s p -l profile -x -a '(__dht_profiles)' -d 'A profile of client.ini'
complete -c dht -s o -l output -x -a 'table plain json' -d 'Output format'
complete -c dht -l timeout -x -d 'Timeout of the first try (500ms)'
complete -c dht -l tries -x -d 'Number of tries, over all servers (6)'
complete -c dht -l key -r -F -d 'Sign requests with the key in this file'
complete -c dht -l base -d 'Speak only the base messages'
complete -c dht -s h -l help -d Help
complete -c dht -s V -l version -d 'Show the versions'

complete -c dht -n '__dht_at none' -a get -d 'List the providers of a hash'
complete -c dht -n '__dht_at none' -a put -d 'Announce that this machine (or --ip) has a hash'
complete -c dht -n '__dht_at none' -a drop -d 'Withdraw an announcement'
complete -c dht -n '__dht_at none' -a want -d 'Wait until a hash has a provider, and print it'
complete -c dht -n '__dht_at none' -a share -d 'Offer files to other machines'
complete -c dht -n '__dht_at none' -a fetch -d 'Get a file or a folder by its hash'
complete -c dht -n '__dht_at none' -a hash -d 'Print the SHA-256 of files'
complete -c dht -n '__dht_at none' -a publish -d 'Make a folder the next release of a channel'
complete -c dht -n '__dht_at none' -a follow -d 'Keep a folder at the newest release of a channel'
complete -c dht -n '__dht_at none' -a progress -d 'Show each machine of a rollout'
complete -c dht -n '__dht_at none' -a releases -d 'List the last releases of a channel'
complete -c dht -n '__dht_at none' -a mirror -d 'Let containerd get images from machines nearby'
complete -c dht -n '__dht_at none' -a index -d 'List a folder with its hashes, for fetch --list'
complete -c dht -n '__dht_at none' -a ping -d 'Check that a server answers'
complete -c dht -n '__dht_at none' -a join -d 'Set this machine up to use a cluster'
complete -c dht -n '__dht_at none' -a servers -d 'List the servers of the cluster'
complete -c dht -n '__dht_at none' -a exit -d 'Ask the server to stop; needs its password'
complete -c dht -n '__dht_at none' -a bench -d 'Benchmark a server'

complete -c dht -n '__dht_at get put drop want' -s f -l file -r -F -d "Use the SHA-256 of this file"
complete -c dht -n '__dht_at get put drop want hash' -s d -l dir -x \
    -a '(__fish_complete_directories)' -d 'All files below a folder'
complete -c dht -n '__dht_at get put drop want' -l stdin -d 'Read hashes from standard input, one per line'
complete -c dht -n '__dht_at put drop' -l ip -x -d "The provider's address"
complete -c dht -n '__dht_at put drop' -l port -x -d 'Port of the provider'
complete -c dht -n '__dht_at put' -l ttl -x -d 'Lifetime of the announcement'
complete -c dht -n '__dht_at put' -l keep -d 'Keep running, and renew the announcement'
complete -c dht -n '__dht_at get' -l one-line -d 'Print one line for each hash, also for a miss'
complete -c dht -n '__dht_at put' -l withdraw -d 'With --keep: withdraw on exit'
complete -c dht -n '__dht_at want' -l wait -x -d 'Maximum time to wait'
complete -c dht -n '__dht_at want' -l follow -d 'Print every change, until interrupted'
complete -c dht -n '__dht_at share' -x -a '(__fish_complete_directories)'
complete -c dht -n '__dht_at share' -l to -x -d 'A network that may read the files: 192.0.2.0/24'
complete -c dht -n '__dht_at share' -l listen -x -d 'Where to listen: ADDRESS:PORT'
complete -c dht -n '__dht_at share' -l metrics -x -d 'Where to serve the metrics too: ADDRESS:PORT'
complete -c dht -n '__dht_at share' -l key-file -r -F -d 'The share key'
complete -c dht -n '__dht_at share' -l encryption -x -a 'accept use require' -d 'The step of a switch-over'
complete -c dht -n '__dht_at share' -l neighbours -x -d 'Networks to get files from'
complete -c dht -n '__dht_at share' -l zone -x -d 'The rack or site of this machine'
complete -c dht -n '__dht_at share' -l ttl -x -d 'Lifetime of each announcement (30m)'
complete -c dht -n '__dht_at share' -l wait-for-first -x -d 'Wait while one machine pulls a layer'
complete -c dht -n '__dht_at share' -l wait-for-servers -d 'Wait until the name of a server resolves'
complete -c dht -n '__dht_at share' -l config -r -F -d 'More settings'
complete -c dht -n '__dht_at share' -l check -d 'Check share.conf for errors'
complete -c dht -n '__dht_at share' -l print-config -d 'Only print the settings'
complete -c dht -n '__dht_at share' -l reload -x -d 'Reload the running dht share with this process id'
complete -c dht -n '__dht_at fetch' -s o -l save -r -F -d 'The file or folder to save to'
complete -c dht -n '__dht_at fetch' -l from -x -d 'Download from this URL if no machine has the file'
complete -c dht -n '__dht_at fetch' -l header -x -d 'Send the headers in @FILE to the host of the URL'
complete -c dht -n '__dht_at fetch follow' -l limit-rate -x -d 'Download at most this many bytes a second'
complete -c dht -n '__dht_at fetch follow' -l connections -x -d 'Use up to this many connections for a file'
complete -c dht -n '__dht_at fetch' -l key-file -r -F -d 'The share key'
complete -c dht -n '__dht_at fetch' -l neighbours -x -d 'Networks to get it from'
complete -c dht -n '__dht_at fetch' -l list -r -F -d 'Fetch all files of a list: a path, -, or a hash'
complete -c dht -n '__dht_at fetch' -l wait -x -d 'Wait for a machine to have the file'
complete -c dht -n '__dht_at fetch' -l delete -d 'Remove what only the former list names'
complete -c dht -n '__dht_at fetch' -l in-place -x -a 'never auto always' -d 'Update file by file'
complete -c dht -n '__dht_at fetch' -l dry-run -d 'Only print the differences'
complete -c dht -n '__dht_at fetch' -l verify -d 'Read every byte'
complete -c dht -n '__dht_at publish follow' -x -a '(__fish_complete_directories)'
complete -c dht -n '__dht_at publish' -l list -x -d 'Publish this list'
complete -c dht -n '__dht_at publish' -l rollback -d 'Publish the list of the release before'
complete -c dht -n '__dht_at publish' -l to -x -d 'With --rollback: go back to this release'
complete -c dht -n '__dht_at publish' -l first -d 'The channel may be new'
complete -c dht -n '__dht_at publish' -l batch -x -d 'Switch one machine, then N or N% at a time'
complete -c dht -n '__dht_at publish' -l wait -x -d 'Wait until all followers have switched'
complete -c dht -n '__dht_at publish progress' -l expect -x -d 'Demand so many complete machines'
complete -c dht -n '__dht_at publish' -l ignore -x -a unreachable -d 'Do not wait for this address or network'
complete -c dht -n '__dht_at publish' -l signing-key -r -F -d 'Sign with this key'
complete -c dht -n '__dht_at follow' -l keep -x -d 'Releases to keep (2)'
complete -c dht -n '__dht_at follow' -l managed -d 'Take the folder over, and leave when stopped'
complete -c dht -n '__dht_at follow' -l make-folder -d 'Only make the folder, as the service does'
complete -c dht -n '__dht_at follow' -l min-free -x -d 'Leave this much of the disk free'
complete -c dht -n '__dht_at follow join' -l run -x -d 'Run this after each switch'
complete -c dht -n '__dht_at follow' -l once -d 'Catch up, and exit'
complete -c dht -n '__dht_at follow' -l service -d 'Set up a service that follows'
complete -c dht -n '__dht_at follow' -l remove -d 'Stop being a follower'
complete -c dht -n '__dht_at join' -l follow -x -d 'Keep the newest release of this channel'
complete -c dht -n '__dht_at progress' -l once -d 'Print one table'
complete -c dht -n '__dht_at progress' -l watch -d 'Print it each second'
complete -c dht -n '__dht_at publish follow progress releases' -l key-file -r -F -d 'The share key'
complete -c dht -n '__dht_at publish follow progress releases' -l neighbours -x -d 'Networks to ask'
complete -c dht -n '__dht_at mirror' -a 'add remove status'
complete -c dht -n '__dht_at mirror' -l dir -x -a '(__fish_complete_directories)' \
    -d "containerd's config_path"
complete -c dht -n '__dht_at mirror' -l url -x -d 'Where dht share listens'
complete -c dht -n '__dht_at mirror' -l containerd-config -r -F -d 'The file to check'
complete -c dht -n '__dht_at mirror' -l fetch -x -d 'Ask another machine for this file'
complete -c dht -n '__dht_at mirror' -l keep -d 'Remove it when interrupted'
complete -c dht -n '__dht_at index publish' -l exclude -x -d 'Leave out the names that match'
complete -c dht -n '__dht_at index publish' -l follow -d 'List what links lead to'
complete -c dht -n '__dht_at index publish' -l save -r -F -d 'Where to write the list'
complete -c dht -n '__dht_at index publish' -l verify -d 'Read every byte'
complete -c dht -n '__dht_at index' -a '(__fish_complete_directories)'
complete -c dht -n '__dht_at hash' -F
complete -c dht -n '__dht_at hash' -l stdin -d 'Hash standard input'
complete -c dht -n '__dht_at join' -l share -x -a '(__fish_complete_directories)' \
    -d 'Share this folder'
complete -c dht -n '__dht_at join' -l force -d 'Replace conflicting settings'
complete -c dht -n '__dht_at join' -s t -l wait -x -d 'How long to wait (30s)'
complete -c dht -n '__dht_at join' -l offline -d 'Do not look for the cluster'
complete -c dht -n '__dht_at exit' -l password-file -r -F -d 'Read the password from this file'
complete -c dht -n '__dht_at exit' -l wait -x -d 'Time to wait for the server to stop (10s)'
complete -c dht -n '__dht_at bench' -l seconds -x -d 'Duration (5s)'
complete -c dht -n '__dht_at bench' -l hashes -x -d 'Number of distinct hashes (10000)'
complete -c dht -n '__dht_at bench' -l get-share -x -d 'Per cent of requests that are gets (90)'
complete -c dht -n '__dht_at bench' -l connections -x -d 'Sockets, each with a thread (4)'
complete -c dht -n '__dht_at bench' -l depth -x -d 'Requests in flight per socket (16)'
