# Completion of quorate for bash. It does not need the package bash-completion.
_quorate() {
  local words=() rest=${COMP_LINE:0:COMP_POINT} word candidate i
  # bash splits --output=json and vm:100 into three words. Join those that have no space between them.
  for ((i = 0; i <= COMP_CWORD; i++)); do
    word=${COMP_WORDS[i]}
    if ((i == COMP_CWORD)); then
      word=${rest#"${rest%%[![:space:]]*}"}
    fi
    if ((i == 0)) || [[ $rest == [[:space:]]* ]]; then
      words+=("$word")
    else
      words[${#words[@]} - 1]+=$word
    fi
    rest=${rest#*"$word"}
  done
  COMPREPLY=()
  while IFS=$'\t' read -r candidate _; do
    if [[ $candidate == :paths ]]; then
      compopt -o default 2>/dev/null
    else
      COMPREPLY+=("$candidate")
    fi
  done < <("${1/#\~/$HOME}" __complete "${words[@]:1}" 2>/dev/null)
}
complete -F _quorate quorate
