/** Commands that work on stopped clusters too. */
import type { Command } from 'commander'
import { clusterName, gracePeriod, type Run } from './arguments.js'

export function addLifeCycle(program: Command, run: Run): void {
  program
    .command('list')
    .description('List running and stopped clusters')
    .option('--json', 'Print JSON')
    .action((options) => run(async () => (await import('../commands/list.js')).list(options)))
  program
    .command('delete')
    .description(
      'Stop a cluster, delete its data, volumes and kubeconfig entries, and restore the context that troupe start replaced; succeeds if there is none',
    )
    .addOption(clusterName())
    .option('--data-dir <dir>', 'Delete the cluster in this data directory, whatever its name')
    .addOption(gracePeriod())
    .option('--kubeconfig <file>', "Remove the cluster's entries from this kubeconfig file too")
    .action((options) => run(async () => (await import('../commands/delete.js')).deleteCluster(options)))
}
