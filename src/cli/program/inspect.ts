/** Commands that inspect and control a running cluster. */
import type { Command } from 'commander'
import { clusterName, duration, gracePeriod, integer, type Run } from './arguments.js'

export function addInspect(program: Command, run: Run): void {
  const inspecting = (verb: 'down' | 'status' | 'ps' | 'kubeconfig', description: string, name: string = verb) => {
    const command = program.command(name).description(description).addOption(clusterName())
    if (verb === 'status' || verb === 'ps') command.option('--json', 'Print JSON')
    if (verb === 'ps') command.option('-a, --all', 'On a terminal, list dormant actors too; piped output has every actor and column')
    if (verb === 'down') command.addOption(gracePeriod())
    if (verb === 'status') command.option('--check', 'Exit with 1 not only if there is a problem, but also while the cluster is stopping')
    if (verb === 'kubeconfig')
      command.option('--internal', 'Use the address at which pods of any cluster on this machine reach the API server')
    command.action((options) => run(async () => (await import('../commands/inspect.js'))[verb](options)))
  }
  inspecting('down', 'Stop a cluster and keep its data; succeeds if it is not running', 'stop')
  inspecting('down', 'The same as troupe stop')
  inspecting('status', 'Show the state and problems of a cluster or joined node, and the URLs of its Services and Ingresses')
  inspecting('ps', 'List actors with their state, restarts and resource use')
  inspecting('kubeconfig', 'Print the administrator kubeconfig')
  const journal = (verb: string, description: string, kind?: 'event') =>
    program
      .command(verb)
      .description(description)
      .argument('[actor]', 'Actor name, from troupe ps; * is a wildcard')
      .addOption(clusterName())
      .option('-f, --follow', 'Keep printing new entries')
      .option('--tail <n>', 'Number of past entries to print (default: all)', integer)
      .option('--json', 'Print one JSON object per line')
      .action((actor: string | undefined, options) =>
        run(async () => (await import('../commands/logs.js')).logs({ ...options, actor, kind })),
      )
  journal('logs', "Print actors' logs, with their crashes and restarts")
  journal('events', "Print actors' starts, crashes and restarts", 'event')
  program
    .command('export')
    .description('Save information about a cluster to files')
    .command('logs')
    .description('Save the logs of actors and pods, the events, and all objects except Secrets')
    .argument('<dir>', 'Directory to write to; created if missing')
    .addOption(clusterName())
    .option('--timeout <time>', 'Time limit for each request to the API (default: 30s)', duration)
    .option('--json', 'Print the directory, files and errors as JSON')
    .action((directory: string, options) => run(async () => (await import('../commands/export-logs.js')).exportLogs(options, directory)))
  program
    .command('kill')
    .description('Kill an actor; its supervisor restarts it')
    .argument('<actor>', 'Actor name, from troupe ps')
    .addOption(clusterName())
    .action((actor: string, options) => run(async () => (await import('../commands/inspect.js')).kill(options, actor)))
}
