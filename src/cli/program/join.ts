/** Options of `troupe token`, `join` and `leave`. */
import { type Command, Option } from 'commander'
import { clusterName, collected, duration, integer, type Run } from './arguments.js'

export function addJoin(program: Command, run: Run): void {
  addTokenCommands(program.command('token').description('Manage the bootstrap tokens with which nodes join'), run)
  const load = () => import('../commands/join.js')
  const command = (name: string, description: string) =>
    program
      .command(name)
      .description(description)
      .option('--node-name <name>', 'Node name (default: the host name)')
      .option('--data-dir <dir>', 'Data directory (default: $XDG_DATA_HOME/troupe/node.NAME)')
  command('join', 'Run a node of a cluster on this host; without a URL, restart the node in the data directory')
    .argument('[url]', 'API server, or several separated by commas')
    .addOption(new Option('--token <token>', 'Bootstrap token, from troupe token create').env('TROUPE_TOKEN'))
    .option('--ca-cert-hash <hash>', "Hash of the cluster CA's public key: sha256:HEX")
    .option('--node-ip <ip>', "The node's address (default: the one from which this host reaches the API server)")
    .option('--runtime <name>', 'Container runtime: cri, process or sim. Unlike in troupe up, the default is cri')
    .option('--container-runtime-endpoint <url>', "Socket of the CRI runtime (default: containerd's)")
    .option('--pod-network <mode>', 'routes, or external to use the network plugin of the cluster (default: routes)')
    .option('--cni-conf-dir <dir>', 'Where the runtime reads its CNI configuration (default: /etc/cni/net.d)')
    .option('--kubelet-port <port>', 'Port of the kubelet API; 0 picks a free one (default: 10250 with cri, otherwise 0)', integer)
    .option('--kubelet-arg <name=value>', 'Set a kubelet flag (repeatable)', collected, [])
    .option('--disable <actor>', 'proxy, if the cluster runs kube-proxy on every node; "" for none', (text) => (text ? [text] : []))
    .option('--timeout <time>', 'Fail if the node is not Ready after this long (default: 2m; no limit for a restart)', duration)
    .option('--json', "Print the node's details as JSON")
    .option('-q, --quiet', 'Do not print progress')
    .option('-v, --verbose', 'Print all actor logs on stderr')
    .action((url: string | undefined, options) => run(async () => (await load()).join(options, url)))
  command('leave', "Remove a stopped node's pods, network configuration and data directory from this host").action((options) =>
    run(async () => (await load()).leave(options)),
  )
}

function addTokenCommands(token: Command, run: Run): void {
  const load = () => import('../commands/token.js')
  const command = (name: string, description: string) => token.command(name).description(description).addOption(clusterName())
  command('create', 'Create a token and print it')
    .option('--print-join-command', 'Print the whole troupe join command')
    .option('--ttl <time>', 'How long the token is valid; 0 means forever (default: 24h)', duration)
    .option('--description <text>', 'What the token is for')
    .option('--json', 'Print JSON')
    .action((options) => run(async () => (await load()).create(options)))
  command('list', 'List tokens, without their secrets')
    .option('--json', 'Print JSON')
    .action((options) => run(async () => (await load()).list(options)))
  command('delete', 'Delete a token; nodes that joined with it keep working')
    .argument('<token>', 'Token or token id')
    .action((id: string, options) => run(async () => (await load()).remove(options, id)))
}
