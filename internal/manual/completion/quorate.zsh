#compdef quorate
# Completion of quorate for zsh.
_quorate() {
  local -a candidates
  candidates=(${(f)"$(${~words[1]} __complete "${(@Q)words[2,CURRENT-1]}" "$PREFIX" 2>/dev/null)"})
  compset -P '--[^=]#='
  if [[ $candidates[1] == :paths ]]; then
    _files
  else
    candidates=(${candidates/$'\t'/:})
    _describe quorate candidates
  fi
}

if [[ $funcstack[1] == _quorate ]]; then # loaded from $fpath
  _quorate "$@"
else
  compdef _quorate quorate
fi
