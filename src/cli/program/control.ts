/** Commands for tests in any language: checkpoints, the clock and nodes. */
import { type Command, InvalidArgumentError } from 'commander'
import { clusterName, duration, listed, type Run } from './arguments.js'
import { takeCommandAfterArgument } from './trailing-command.js'

const load = () => import('../commands/control.js')

function pairs(text: string, before: Readonly<Record<string, string>> = {}): Record<string, string> {
  const entries = text.split(',').map((pair) => pair.split('='))
  if (entries.some((entry) => entry.length !== 2)) throw new InvalidArgumentError('It must be KEY=VALUE.')
  return { ...before, ...Object.fromEntries(entries) }
}

const reading = (parent: Command, name: string, description: string): Command =>
  parent.command(name).description(description).addOption(clusterName())
const changing = (parent: Command, name: string, description: string): Command =>
  reading(parent, name, description).option('--timeout <time>', 'Give up after this long (default: 30s)', duration)

export function addControl(program: Command, run: Run): void {
  changing(program, 'checkpoint', 'Save all objects and the set of nodes in memory, for troupe reset')
    .argument('<checkpoint>', 'Name to save under; replaces an earlier checkpoint of this name')
    .action((name: string, options) => run(async () => (await load()).checkpoint(options, name)))
  changing(program, 'reset', 'Discard all changes to objects and nodes since the cluster started, or since a checkpoint')
    .argument('[checkpoint]', 'Name given to troupe checkpoint')
    .action((name: string | undefined, options) => run(async () => (await load()).reset(options, name)))
  const clock = program.command('clock').description("Read or advance the cluster's clock")
  reading(clock, 'now', "Print the cluster's time")
    .option('--json', 'Print JSON')
    .action((options) => run(async () => (await load()).clock(options)))
  changing(clock, 'advance', 'Jump ahead so that CronJobs, TTLs, back-offs and tolerations fire, and print the new time')
    .argument('<duration>', 'Such as 90s, 1h30m or 7d')
    .option('--json', 'Print JSON')
    .action((by: string, options) => run(async () => (await load()).clock(options, by)))
  addNodeCommands(program.command('node').description('Add, stop, start and remove nodes, and run commands on them'), run)
  addInstanceCommands(program.command('instance').description('List and delete the machines of the cloud add-on'), run)
}

function addInstanceCommands(instance: Command, run: Run): void {
  reading(instance, 'list', 'List instances with their state and zone')
    .option('--json', 'Print JSON')
    .action((options) => run(async () => (await load()).listInstances(options)))
  changing(instance, 'delete', 'Destroy an instance; the cloud add-on then deletes its Node')
    .argument('<instance>', 'Instance name')
    .action((name: string, options) => run(async () => (await load()).deleteInstance(options, name)))
}

function addNodeCommands(node: Command, run: Run): void {
  reading(node, 'list', 'List the nodes that Troupe runs')
    .option('--json', 'Print JSON')
    .action((options) => run(async () => (await load()).listNodes(options)))
  changing(node, 'add', 'Add a node, wait until it is Ready, and print its name')
    .argument('[node]', 'Node name (default: the next free node-N)')
    .option('--label <key=value>', 'Node label (repeatable)', pairs)
    .option('--taint <key[=value]:effect>', 'Node taint (repeatable)', listed, [])
    .option('--capacity <resource=quantity>', 'Capacity of a resource, such as cpu=8 (repeatable)', pairs)
    .option('--json', 'Print the Node as JSON')
    .action((name: string | undefined, options) => run(async () => (await load()).addNode(options, name)))
  const exec = reading(
    node,
    'exec',
    "Run this machine's program as root of a node, with the files that its hostPath volumes see; needs the oci runtime",
  )
    .argument('<node>', 'Node name')
    .argument('<command...>', 'Command, with all the words after it; troupe exits with its status')
    .action((name: string, command: string[], options, self: Command) => {
      const isNamed = self.getOptionValueSource('name') !== 'default'
      return run(async () => (await import('../commands/node-exec.js')).nodeExec({ ...options, isNamed }, name, command))
    })
  takeCommandAfterArgument(exec)
  for (const [verb, description] of [
    ['stop', 'Power a node off: its containers die and it becomes unreachable'],
    ['start', 'Start a stopped node and wait until it is Ready'],
    ['remove', 'Stop a node, and delete it and its pods'],
  ] as const)
    changing(node, verb, description)
      .argument('<node>', 'Node name')
      .action((name: string, options) => run(async () => (await load()).changeNode(options, verb, name)))
}
