# Completes warrenctl's verbs, and the options and columns of a verb, as its own help lists them.
_warrenctl() {
    local current=${COMP_WORDS[COMP_CWORD]} program=${COMP_WORDS[0]} word verb='' verbs words
    verbs=$("$program" autocomplete 2>/dev/null) || return
    for word in "${COMP_WORDS[@]:1:COMP_CWORD-1}"; do
        [[ -z $verb && $word != help ]] && grep -qxF -- "$word" <<<"$verbs" && verb=$word
    done
    if [[ $current == -* ]]; then
        words=$("$program" help "$verb" | grep -oE -- '[ ,|[]--?[a-zA-Z][a-z-]*' | cut -c2-)
    elif [[ -z $verb ]]; then
        words=$verbs
    else
        words=$("$program" help "$verb" | sed -n '/^Columns/,/^$/s/^  //p')
    fi
    mapfile -t COMPREPLY < <(compgen -W "$words" -- "$current")
}
complete -o default -F _warrenctl warrenctl
