# Completion of quorate for fish.
function __quorate_complete
    set -l words (commandline -opc)
    set -l last (commandline -ct)
    set -l flag (string match -r -- '^--[^=]+=' "$last")
    set -l program (string replace -r -- '^~' $HOME $words[1])
    set -e words[1]
    set -l candidates ($program __complete $words "$last" 2>/dev/null)
    if test "$candidates" = :paths
        set candidates (__fish_complete_path (string replace -r -- '^--[^=]+=' '' "$last"))
    end
    string join -- \n "$flag"$candidates
end

complete --command quorate --no-files --arguments '(__quorate_complete)'
