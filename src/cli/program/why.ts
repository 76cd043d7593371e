/** Options of `troupe why`. */
import { type Command, Option } from 'commander'
import { clusterName, type Run } from './arguments.js'

export function addWhy(program: Command, run: Run): void {
  program
    .command('why')
    .description('Show what caused an object, a deletion or a field, and why an object is stuck')
    .argument('<object>', 'TYPE/NAME as in kubectl, such as pod/web-abc, or TYPE followed by NAME')
    .argument('[name]', 'Name of the object, after TYPE')
    .addOption(clusterName())
    .option('-n, --namespace <name>', 'Namespace (default: default)')
    .option('--field <path>', 'Explain the last change of a field, such as spec.replicas')
    .addOption(new Option('--resource-version <version>', 'Explain the write that produced this version').conflicts('field'))
    .option('--all', 'Show every step of a long chain')
    .option('--json', 'Print the explanation as JSON, with every step')
    .action((type: string, name: string | undefined, options) =>
      run(async () => (await import('../commands/why.js')).why(name === undefined ? type : `${type}/${name}`, options)),
    )
}
