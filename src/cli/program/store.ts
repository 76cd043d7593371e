/** Subcommands of `troupe store`. */
import type { Command } from 'commander'
import { clusterName, instant, integer, type Run } from './arguments.js'

export function addStore(program: Command, run: Run): void {
  const store = program.command('store').description('Manage the replicated store: status, members, snapshots and files')
  const live = () => import('../commands/store.js')
  const files = () => import('../commands/store-files.js')
  const json = ['--json', 'Print JSON'] as const
  store
    .command('status')
    .description('Show the Raft leader and each replica; exits 9 without a leader or if a replica is unhealthy')
    .addOption(clusterName())
    .option(...json)
    .action((options) => run(async () => (await live()).status(options)))
  store
    .command('serve')
    .description('Run only the store and serve the etcd API until interrupted')
    .option('--etcd-port <port>', 'Port of the first replica, followed by the others; 0 picks free ports', integer, 2379)
    .option('--data-dir <dir>', 'Data directory (default: a temporary directory)')
    .option('--replicas <n>', 'Number of replicas: 1, 3 or 5', integer, 3)
    .option('--host <address>', 'Listen address', '127.0.0.1')
    .option(...json)
    .action((options) => run(async () => (await import('../commands/store-serve.js')).serve(options)))
  addMembers(store, run)
  store
    .command('move-leader')
    .description('Transfer Raft leadership to another replica')
    .argument('[replica]', 'Replica name (default: chosen automatically)')
    .addOption(clusterName())
    .action((replica: string | undefined, options) => run(async () => (await live()).moveLeader(options, replica)))
  store
    .command('defrag')
    .description('Reclaim disk space from the write-ahead logs')
    .addOption(clusterName())
    .option('--data-dir <dir>', 'Work on the data directory of a stopped cluster')
    .action((options) =>
      run(async () => (options.dataDir === undefined ? (await live()).defrag(options) : (await files()).defrag(options))),
    )
  store
    .command('verify')
    .description("Check a stopped cluster's store files; exits 8 if any is damaged")
    .argument('<dir>', 'Data directory')
    .option(...json)
    .action((dir: string, options) => run(async () => (await files()).verify(options, dir)))
  store
    .command('dump')
    .description("Print a stopped cluster's keys as JSON lines, with base64 values")
    .argument('<dir>', 'Data directory')
    .option('--log', 'Print the write-ahead log records instead')
    .option('--replica <name>', 'Replica to read (default: the most up to date)')
    .action((dir: string, options) => run(async () => (await files()).dump(options, dir)))
  addSnapshots(store, run)
}

function addMembers(store: Command, run: Run): void {
  const members = store.command('members').description('List and change the Raft members')
  const live = () => import('../commands/store.js')
  members
    .command('list', { isDefault: true })
    .description('List the members')
    .addOption(clusterName())
    .option('--json', 'Print JSON')
    .action((options) => run(async () => (await live()).members(options)))
  const changes = {
    add: 'Add a removed replica back',
    remove: 'Remove a replica',
    promote: 'Promote a learner to a voting member',
  } as const
  for (const action of ['add', 'remove', 'promote'] as const)
    members
      .command(action)
      .description(changes[action])
      .argument('<replica>', 'Replica name, such as store-2')
      .addOption(clusterName())
      .action((replica: string, options) => run(async () => (await live()).changeMember(options, action, replica)))
}

function addSnapshots(store: Command, run: Run): void {
  const snapshot = store.command('snapshot').description('Save, restore and inspect store snapshots')
  const files = () => import('../commands/store-files.js')
  const live = () => import('../commands/store.js')
  snapshot
    .command('save')
    .description('Save a snapshot of a running cluster, or of a stopped one with --data-dir')
    .argument('<file>', 'Output file')
    .addOption(clusterName())
    .option('--data-dir <dir>', 'Work on the data directory of a stopped cluster')
    .option('--revision <n>', 'With --data-dir: save the state at this revision', integer)
    .option('--time <time>', 'With --data-dir: save the state at this time (RFC 3339)', instant)
    .action((file: string, options) =>
      run(async () => (options.dataDir === undefined ? (await live()).save(options, file) : (await files()).save(options, file))),
    )
  snapshot
    .command('restore')
    .description('Create a data directory from a snapshot')
    .argument('<file>', 'Snapshot file')
    .requiredOption('--data-dir <dir>', 'Target data directory; it must not contain a store')
    .option('--replicas <n>', 'Number of replicas: 1, 3 or 5', integer, 3)
    .option('--revision <n>', 'Restore the state at this revision', integer)
    .action((file: string, options) => run(async () => (await files()).restore(options, file)))
  snapshot
    .command('status')
    .description('Verify a snapshot and summarize its contents')
    .argument('<file>', 'Snapshot file')
    .option('--json', 'Print JSON')
    .action((file: string, options) => run(async () => (await files()).snapshotStatus(options, file)))
}
