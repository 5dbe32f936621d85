/**
 * `quorate completion`: prints a completion script. The script asks the command for its suggestions, so it stays valid after an upgrade.
 * If there are none, the shell completes file names.
 */
import { type Command, defineCommand } from '../arguments/command.ts'
import { defineSyntax } from '../arguments/syntax.ts'
import { suggestionsFor } from './suggestions.ts'

const scriptsByShell: Readonly<Record<string, string>> = {
  bash: `_quorate() {
  local word help words=("\${COMP_WORDS[@]:1:COMP_CWORD-1}" "\${COMP_WORDS[COMP_CWORD]#=}")
  COMPREPLY=()
  while read -r word help; do
    COMPREPLY+=("$word")
  done < <("$1" completion --suggest -- "\${words[@]}" 2>/dev/null)
}
complete -o default -F _quorate quorate`,
  zsh: `#compdef quorate
_quorate() {
  local -a found
  found=(\${(f)"$($words[1] completion --suggest -- "\${(@)words[2,CURRENT]}" 2>/dev/null)"})
  found=(\${found/$'\\t'/:})
  if (( $#found )); then _describe quorate found; else _files; fi
}
if [[ $funcstack[1] == _quorate ]]; then _quorate; else compdef _quorate quorate; fi`,
  fish: `function __quorate_complete
  set -l words (commandline -opc)
  set -l current (commandline -ct)
  set -l found ($words[1] completion --suggest -- $words[2..] "$current" 2>/dev/null)
  if set -q found[1]
    printf '%s\\n' $found
  else
    __fish_complete_path "$current"
  end
end
complete -c quorate -f -a '(__quorate_complete)'`,
}

const syntax = defineSyntax({
  name: 'completion',
  usage: ['bash|zsh|fish'],
  description: `Prints a script with which the shell completes commands, options and their values.
Load it in your shell's start-up file. In zsh, that must be after compinit.`,
  operandsMax: Infinity,
  operandChoices: Object.keys(scriptsByShell),
  options: { suggest: { help: 'print the completions of the words after --', isHidden: true } },
  examples: [
    'bash >> ~/.bashrc',
    'zsh >> ~/.zshrc',
    'fish > ~/.config/fish/completions/quorate.fish',
  ],
  exitCodes: { 0: 'success' },
  parse({ suggest }, words): string | readonly string[] {
    if (suggest) return words
    if (words.length === 1 && Object.hasOwn(scriptsByShell, words[0]!))
      return scriptsByShell[words[0]!]!
    throw new Error('Name one shell: bash, zsh or fish')
  },
})

export function completionOf(root: Command): Command {
  return defineCommand(syntax, async (request, _, output) => {
    if (typeof request === 'string') return output.line(request)
    for (const { word, help } of await suggestionsFor(root, request))
      output.line(help === undefined ? word : `${word}\t${help}`)
  })
}
