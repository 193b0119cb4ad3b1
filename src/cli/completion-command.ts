import { Argument, type Command } from 'commander';

/** A new Mac's zsh has not loaded its completion system. */
const ZSH_BRIDGE = `type compdef >/dev/null || { autoload -Uz compinit && compinit; }
autoload -U +X bashcompinit && bashcompinit
`;

/** Adds `bramble completion`. */
export function registerCompletionCommand(program: Command): void {
  program
    .command('completion')
    .addArgument(new Argument('<shell>', 'bash or zsh').choices(['bash', 'zsh']))
    .description('print a script that completes commands and flags: `source <(bramble completion bash)`')
    .action((shell: string) => {
      process.stdout.write(`${shell === 'zsh' ? ZSH_BRIDGE : ''}${completionScript(program)}`);
    });
}

/** The script holds all words itself, so that a tab starts no Node. Other arguments complete as file names. */
export function completionScript(program: Command): string {
  return `_bramble_words() {
  case $1 in
${casesOf(program, '').join('\n')}
  *) return 1 ;;
  esac
}
_bramble() {
  local command='' word at
  for ((at = 1; at < COMP_CWORD; at++)); do
    word=\${COMP_WORDS[at]}
    if _bramble_words "$command $word" >/dev/null; then command="$command $word"; fi
  done
  word=\${COMP_WORDS[COMP_CWORD]}
  COMPREPLY=($(compgen -W "$(_bramble_words "$command")" -- "$word" | if [[ $word == -* ]]; then cat; else grep -v '^-'; fi))
}
complete -o default -F _bramble bramble
`;
}

function casesOf(command: Command, path: string): readonly string[] {
  const help = command.createHelp();
  const below = help.visibleCommands(command).filter((one) => command.commands.includes(one));
  const words = [
    ...below.map((one) => one.name()),
    ...(command.registeredArguments[0]?.argChoices ?? []),
    ...help.visibleOptions(command).flatMap(({ long }) => long ?? []),
  ];
  return [
    `  '${path}') echo '${words.join(' ')}' ;;`,
    ...below.flatMap((one) => casesOf(one, `${path} ${one.name()}`)),
  ];
}
