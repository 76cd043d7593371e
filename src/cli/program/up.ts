/** Options of `troupe up`. */
import { type Command, InvalidArgumentError } from 'commander'
import { collected, duration, integer, listed, type Run } from './arguments.js'

/** Checked while parsing, so that a typing error is reported before --restore writes anything. */
function runtimes(text: string): string {
  if (text === 'auto' || text === 'cri' || text.split(',').every((name) => ['oci', 'process', 'sim'].includes(name.trim()))) return text
  throw new InvalidArgumentError('Allowed choices are process, sim, auto, oci, cri, or a list such as oci,process.')
}

export function addUp(program: Command, run: Run): void {
  program
    .command('up')
    .description('Start a cluster, or run a command given after -- against a temporary cluster')
    .option('--name <name>', 'Cluster name', 'troupe')
    .option('--nodes <n>', 'Number of nodes', integer, 3)
    .option(
      '--runtime <list>',
      'Container runtime: oci, cri, process, sim, or a preference list such as oci,process; auto is process unless the data directory uses oci',
      runtimes,
      'auto',
    )
    .option('--container-runtime-endpoint <url>', 'CRI socket for --runtime cri (default unix:///run/containerd/containerd.sock)')
    .option('--advertise-address <ip>', 'Listen on this address and let other hosts join; --nodes then defaults to 0')
    .option('--port <port>', 'API server port; 0 reuses the previous port or picks a free one', integer, 0)
    .option('--apiservers <n>', 'Number of API servers, on consecutive ports from --port (default: 1)', integer)
    .option('--etcd-port <port>', 'Serve the etcd API, one port per replica starting here; 0 picks free ports', integer)
    .option('--store <store>', 'Use an external etcd instead of the built-in store: etcd=URL[,URL...]')
    .option('--etcd-cafile <file>', 'With --store: CA bundle (PEM) used to verify the etcd servers')
    .option('--etcd-certfile <file>', 'With --store: client certificate (PEM) for etcd')
    .option('--etcd-keyfile <file>', 'With --store: client key (PEM) for etcd')
    .option('--pki <file>', 'With --store: keys that control-plane hosts share; the file is written if it does not exist')
    .option('--take-over', 'With --store: take over a stopped cluster whose CA or data directory is lost')
    .option('--tls-san <name>', "Add a DNS name or IP address to the API server's certificate (repeatable)", collected, [])
    .option('--data-dir <dir>', 'Data directory (default: $XDG_DATA_HOME/troupe/NAME)')
    .option('--ephemeral', 'Use a temporary data directory and delete it on exit')
    .option('--kubeconfig <file>', 'Merge the cluster into this kubeconfig file and make it the current context')
    .option('--chaos', 'Install the Chaos Mesh and ChaosPlan CRDs and run the experiments applied to them')
    .option('--addons <list>', 'Add-ons to enable: all, none, or a list of metrics, logs, cloud and ingress (default: none)')
    .option('--addon-option <addon.name=value>', 'Set an option of an add-on (repeatable)', collected, [])
    .option('--federation', 'Start a federation hub, which runs no pods and propagates objects to member clusters')
    .option(
      '--cluster-failure-threshold <time>',
      'With --federation: time until a failing member loses its replicas (default: 30s)',
      duration,
    )
    .option('--manifests <path>', 'Apply this file or folder at start (repeatable)', collected, [])
    .option('--start-timeout <time>', 'Fail if the cluster is not ready after this long (default: 60s, plus 250ms per node)', duration)
    .option('--config <file>', 'Configuration file (YAML); command-line options override it')
    .option('--kube-apiserver-arg <name=value>', 'Set a kube-apiserver flag (repeatable)', collected, [])
    .option('--kube-controller-manager-arg <name=value>', 'Set a kube-controller-manager flag (repeatable)', collected, [])
    .option('--kube-scheduler-arg <name=value>', 'Set a kube-scheduler flag (repeatable)', collected, [])
    .option('--kubelet-arg <name=value>', 'Set a kubelet flag on all nodes (repeatable)', collected, [])
    .option('--kube-proxy-arg <name=value>', 'Set a kube-proxy flag on all nodes (repeatable)', collected, [])
    .option(
      '--shared-threads <actors>',
      'Actor names or roles that share threads to save memory, separated by commas; "" for none',
      (text) => text.split(',').filter(Boolean),
    )
    .option(
      '--disable <actors>',
      'Components to leave out, separated by commas: scheduler, kubelet, proxy, dns, controllers, or controller names',
      listed,
      [],
    )
    .option('--restore <file>', 'Restore this store snapshot into an empty data directory before starting')
    .option('--backup-dir <dir>', 'Write periodic store snapshots to this directory')
    .option('--backup-interval <time>', 'With --backup-dir: time between snapshots (default: 1h)', duration)
    .option('--backup-keep <n>', 'With --backup-dir: number of snapshots to keep (default: 24)', integer)
    .option('-d, --detach', 'Run in the background and return when the cluster is ready')
    .option('--json', 'Print the connection details as JSON')
    .option('-q, --quiet', 'Do not print progress')
    .option('-v, --verbose', 'Print all actor logs on stderr')
    .argument('[command...]', 'Command to run with KUBECONFIG set; troupe exits with its status')
    .passThroughOptions()
    .action((command: string[], options, self: Command) =>
      run(async () => {
        const isGiven = (option: string) => self.getOptionValueSource(option) === 'cli'
        return (await import('../commands/up.js')).up({ ...options, isGiven }, command)
      }),
    )
}
