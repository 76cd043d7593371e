/** Options of `troupe up` and `troupe start`. Those that createCluster() also has come from cluster-flags.ts. */
import { type Command, Option } from 'commander'
import { listed, type Run } from './arguments.js'
import { clusterFlags } from './cluster-flags.js'
import { takeTrailingCommand } from './trailing-command.js'

const sharedFlags = (): Option[] => [
  ...clusterFlags(),
  new Option('--config <file>', 'Configuration file of Troupe or kind, or - for standard input; flags override it'),
  new Option(
    '--forget <options>',
    'Remembered options to drop, separated by commas: flag names such as addons or kubelet-arg=max-pods, or all',
  ).argParser((text, earlier: readonly string[] = []) => listed(text, earlier)),
  new Option('--container-runtime-endpoint <url>', 'CRI socket for --runtime cri (default unix:///run/containerd/containerd.sock)'),
  new Option('--restore <file>', 'Restore this store snapshot into an empty data directory before starting'),
  new Option('-d, --detach', 'Run in the background and return when the cluster is ready'),
  new Option('--json', 'Print the connection details as JSON'),
  new Option('-q, --quiet', 'Do not print progress'),
  new Option('-v, --verbose', 'Print all actor logs on stderr'),
]

/** By flag: the descriptions in which `troupe start` differs from `troupe up`. */
const descriptionsForStart: Readonly<Record<string, string>> = {
  addons: 'Add-ons to enable: all, none, or a list of metrics, logs, cloud, ingress and system (default: all)',
  kubeconfig: "Kubeconfig file to add the cluster to (default: kubectl's)",
}

export function addStart(program: Command, run: Run): void {
  const start = program
    .command('start')
    .description("Start a cluster in the background, or start it again with its data, and make it kubectl's current context")
    .summary("Start a cluster in the background, and make it kubectl's current context")
  for (const flag of sharedFlags()) {
    flag.description = descriptionsForStart[flag.name()] ?? flag.description
    start.addOption(flag)
  }
  start.action((flags) => run(async () => (await import('../commands/start.js')).start(flags)))
}

export function addUp(program: Command, run: Run): void {
  const up = program.command('up').description('Start a cluster, or run a command given after -- against a temporary cluster')
  for (const flag of sharedFlags()) up.addOption(flag)
  takeTrailingCommand(up)
  up.addOption(new Option('--ephemeral', 'Use a temporary data directory and delete it on exit').conflicts('forget'))
    .usage('[options] [-- <command...>]')
    .argument('[command...]', 'Command to run with KUBECONFIG set; troupe exits with its status')
    .action((command: string[], flags) => run(async () => (await import('../commands/up.js')).up(flags, command)))
}
