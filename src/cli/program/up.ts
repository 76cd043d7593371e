/** Options of `troupe up`. Those that createCluster() also has come from cluster-flags.ts. */
import type { Command } from 'commander'
import { listed, type Run } from './arguments.js'
import { clusterFlags } from './cluster-flags.js'

export function addUp(program: Command, run: Run): void {
  const up = program.command('up').description('Start a cluster, or run a command given after -- against a temporary cluster')
  for (const flag of clusterFlags) up.addOption(flag)
  up.option('--config <file>', 'Configuration file of Troupe or kind, or - for standard input; flags override it')
    .option(
      '--forget <options>',
      'Remembered options to drop, separated by commas: flag names such as addons or kubelet-arg=max-pods, or all',
      (text, earlier: readonly string[] = []) => listed(text, earlier),
    )
    .option('--ephemeral', 'Use a temporary data directory and delete it on exit')
    .option('--container-runtime-endpoint <url>', 'CRI socket for --runtime cri (default unix:///run/containerd/containerd.sock)')
    .option('--restore <file>', 'Restore this store snapshot into an empty data directory before starting')
    .option('-d, --detach', 'Run in the background and return when the cluster is ready')
    .option('--json', 'Print the connection details as JSON')
    .option('-q, --quiet', 'Do not print progress')
    .option('-v, --verbose', 'Print all actor logs on stderr')
    .argument('[command...]', 'Command to run with KUBECONFIG set; troupe exits with its status')
    .passThroughOptions()
    .action((command: string[], flags) => run(async () => (await import('../commands/up.js')).up(flags, command)))
}
