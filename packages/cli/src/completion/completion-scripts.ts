/**
 * The completion script of each shell. A script knows no command or flag. It passes the line to `millrace __complete`, whose
 * arguments and output `completion-response.ts` describes.
 *
 * Invariant: a script never evaluates the line or the response, because any client can choose the name of a group.
 */

/** macOS has bash 3.2, which lacks `mapfile` and `compopt`. There, file names are offered whenever nothing else is. */
const BASH = `# Completion of millrace for bash. Load it with: eval "$(millrace completion bash)"
_millrace() {
  local line="\${COMP_LINE-\${COMP_WORDS[*]}}" program="\${1:-millrace}" kind candidate
  local point="\${COMP_POINT-\${#line}}"
  COMPREPLY=()
  {
    IFS= read -r kind
    while IFS= read -r candidate; do COMPREPLY+=("$candidate"); done
  } < <("\${program/#\\~/$HOME}" __complete bash "\${line:0:point}" "\${line:point}" "\${2-\${COMP_WORDS[COMP_CWORD]}}" 2>/dev/null </dev/null)
  case $kind in
    files) ;;
    directories) compopt +o default -o dirnames 2>/dev/null ;;
    *) compopt +o default 2>/dev/null ;;
  esac
  return 0
}
complete -o default -F _millrace millrace`

const ZSH = `#compdef millrace
# Completion of millrace for zsh. Load it with: eval "$(millrace completion zsh)"
_millrace() {
  local program=\${(Q)words[1]} before="\${(j: :)words[1,CURRENT-1]} $QIPREFIX$PREFIX" after=" \${(j: :)words[CURRENT+1,-1]}"
  local -a response candidates
  response=("\${(@f)$("\${program/#\\~/$HOME}" __complete zsh "$before" "$after" 2>/dev/null </dev/null)}")
  candidates=("\${(@)response[2,-1]}")
  case $response[1] in
    files) compset -P '--[^=]#='; _files ;;
    directories) compset -P '--[^=]#='; _files -/ ;;
    words) _describe millrace candidates ;;
    *) return 1 ;;
  esac
}
if [[ $funcstack[1] == _millrace ]]; then
  _millrace "$@"
else
  (( $+functions[compdef] )) || { autoload -Uz compinit && compinit }
  compdef _millrace millrace
fi`

/** During completion, fish shows a function the line only up to the cursor. */
const FISH = `# Completion of millrace for fish. Load it with: millrace completion fish | source
function __millrace_complete
    set -l program (commandline -opc)[1]
    set -l before (commandline -cp | string collect)
    set program (string replace -r '^~' -- "$HOME" "$program")
    type -q -- $program; or set program millrace
    set -l response ($program __complete fish "$before" 2>/dev/null </dev/null)
    switch "$response[1]"
        case files directories
            # For a command that it doesn't know, fish completes file names.
            complete -C "__millrace_file "(commandline -ct)
        case words
            string join \\n -- $response[2..]
    end
end
complete -c millrace -f -a '(__millrace_complete)'`

export const COMPLETION_SCRIPTS = { bash: BASH, zsh: ZSH, fish: FISH } as const
export type Shell = keyof typeof COMPLETION_SCRIPTS
