/** `troupe version` and `troupe completion`. */
import { Argument, type Command } from 'commander'
import { defaultKubernetesVersion } from '../../base/kubernetes-version.js'
import { troupeVersion } from '../../base/version.js'
import { exitCodes } from '../exit-codes.js'
import { print } from '../output.js'
import type { Run } from './arguments.js'
import { pathOf } from './command-path.js'

export function addVersion(program: Command, run: Run): void {
  const versions = { troupeVersion, kubernetesVersion: defaultKubernetesVersion }
  program
    .command('version')
    .description("Print Troupe's version, and the Kubernetes version that it serves by default")
    .option('--json', 'Print JSON')
    .action(({ json = false }) =>
      run(async () => {
        print(versions, json, () => `Troupe ${troupeVersion}\nKubernetes ${defaultKubernetesVersion}`)
        return exitCodes.ok
      }),
    )
}

export function addCompletion(program: Command, run: Run): void {
  program
    .command('completion')
    .description('Print a script that completes commands and flags in your shell; bash needs the package bash-completion')
    .addArgument(new Argument('<shell>', 'Shell').choices(['bash', 'zsh', 'fish']))
    .action((shell: string) => run(() => printScript(shell)))
  // The scripts run this at each press of Tab, with the words that have been typed.
  program
    .command('complete', { hidden: true })
    .argument('[words...]')
    .action((words: string[]) => run(() => printCandidates(program, words)))
}

async function printScript(shell: string): Promise<number> {
  const { script } = await import('@bomb.sh/tab')
  script(shell, 'troupe', 'troupe')
  // The library's script does not let bash complete file names.
  if (shell === 'bash') process.stdout.write('complete -o default -F __troupe_complete troupe\n')
  return exitCodes.ok
}

async function printCandidates(program: Command, words: string[]): Promise<number> {
  const { RootCommand, ShellCompDirective } = await import('@bomb.sh/tab')
  const root = new RootCommand()
  root.optionLookupMode = 'local'
  const summaryOf = (text: string): string => text.split(/[.;:] | \(/)[0] ?? ''
  const offer =
    (choices: readonly string[] = []) =>
    (add: (value: string, description: string) => void) => {
      for (const choice of choices) add(choice, '')
    }
  const register = (command: Command): void => {
    const own = command.parent ? root.command(pathOf(command), summaryOf(command.description())) : root
    const help = command.createHelp()
    for (const flag of help.visibleOptions(command)) {
      const name = flag.name()
      const summary = summaryOf(flag.description)
      const short = flag.short?.slice(1)
      if (flag.required) own.option(name, summary, offer(flag.argChoices), short)
      else own.option(name, summary, short)
    }
    for (const argument of command.registeredArguments) own.argument(argument.name(), offer(argument.argChoices), argument.variadic)
    for (const child of help.visibleCommands(command)) if (command.commands.includes(child)) register(child)
  }
  register(program)
  // The library always tells the shell not to complete file names. This override allows them when there is no other candidate.
  Object.defineProperty(root, 'directive', {
    get: () =>
      root.completions.length > 0 ? ShellCompDirective.ShellCompDirectiveNoFileComp : ShellCompDirective.ShellCompDirectiveDefault,
    set() {},
  })
  root.parse(words)
  return exitCodes.ok
}
