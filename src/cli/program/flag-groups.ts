/** The headings under which a command with many flags lists them, in `--help` and in the site's command reference. */
import { type Command, Help, type HelpConfiguration } from 'commander'
import { pathOf, withDescendants } from './command-path.js'

const clusterGroups = {
  'Common options:': 'name nodes runtime addons kubernetes-version manifests kubeconfig config detach',
  'Output:': 'json quiet verbose help',
  'Running in Docker or Podman:': 'in base-image',
  'Nodes and pods:':
    'node-names node-label node-taint node-capacity node-kubelet-arg node-mount skip-nodes stand-ins container-runtime-endpoint',
  'Networking:': 'publish host port advertise-address tls-san context-name host-loopback-port',
  'Registries:': 'registry-mirror insecure-registry',
  'Starting and stopping:': 'start-timeout stop-grace-period forget',
  'Data and backups:': 'data-dir default-provisioner restore backup-dir backup-interval backup-keep',
  'Optional features:': 'addon-option chaos federation cluster-failure-threshold',
  'Kubernetes components:': 'disable kube-apiserver-arg kube-controller-manager-arg kube-scheduler-arg kubelet-arg kube-proxy-arg',
  'External etcd:': 'store etcd-cafile etcd-certfile etcd-keyfile etcd-prefix pki take-over',
  'Advanced:': 'api-servers replicas etcd-port fsync raft-profile why-history spares processes shared-threads hang-timeout seed',
}

/** By command and heading: flag names, separated by spaces. Headings and flags are printed in this order. */
export const flagGroups: Readonly<Record<string, Readonly<Record<string, string>>>> = {
  start: clusterGroups,
  up: { ...clusterGroups, 'Common options:': `${clusterGroups['Common options:']} ephemeral` },
  hunt: {
    'Common options:': 'project manifests sample budget jobs plan',
    'Running the operator:': 'chart values set namespace deployment image in-cluster service-account replicas',
    'Workload:': 'workload workload-command explore field',
    'Faults:': 'faults service random seed',
    'Verdict:': 'accepted fail-on allow-partial ignore allow-drift check reset',
    'Output:': 'out report junit json verbose quiet help',
    'Cluster:': 'runtime nodes stand-ins name',
    'Time limits:': 'timeout settle recovery repair-timeout install-timeout start-timeout reset-timeout',
    'Advanced:': 'resume shard learn-only no-shrink shrink whole-runs',
  },
  sim: {
    'Common options:': 'seed seeds shrink no-shrink json help',
    'Running a scenario:': 'scenario scenario-file plan until-fail log verbose',
    'Search strategies:': 'strategy target points orders depth states',
    'Replaying a failure:': 'schedule skip-faults',
    'Advanced:': 'coverage mutant',
  },
  check: {
    'Common options:': 'namespace base upgrade-to exclude kubernetes-version',
    'Charts:': 'values set set-string release chart version api-versions upgrade-values upgrade-set',
    'Flux and Argo CD:': 'applications offline',
    'Verdict:': 'accepted fail-on',
    'Output:': 'report junit sarif json verbose help',
    'Advanced:': 'kube-apiserver-arg steps seed seeds shrink no-shrink',
  },
  'chaos search': {
    'Common options:': 'manifests budget seed',
    'Faults:': 'faults namespace duration dry-run allow-partial',
    'Temporary clusters:': 'runtime nodes api-servers start-timeout power-loss no-power-loss',
    'Running cluster:': 'name delete-data',
    'Output:': 'report junit histories save-plan json verbose help',
    'Advanced:': 'jobs shard resume shrink no-shrink shrink-runs',
  },
  'chaos run': {
    'Common options:': 'name ephemeral manifests seed duration',
    'Generated faults:': 'random namespace dry-run',
    'Temporary cluster:': 'runtime nodes api-servers start-timeout power-loss client-node',
    'Output:': 'report junit histories save-plan json verbose help',
    'Advanced:': 'shrink no-shrink shrink-runs',
  },
  join: {
    'Common options:': 'token ca-cert-hash node-name runtime data-dir timeout',
    'Networking:': 'node-ip pod-network cni-conf-dir kubelet-port',
    'Output:': 'json quiet verbose help',
    'Advanced:': 'container-runtime-endpoint kubelet-arg disable',
  },
}

/** By command: the only flags that its help lists without `troupe help COMMAND --all`. */
export const shortHelpFlags: Readonly<Record<string, string>> = {
  start: 'name nodes runtime addons kubernetes-version manifests kubeconfig config in json quiet help',
  up: 'name nodes runtime addons kubernetes-version manifests config in detach ephemeral help',
}

/** A longer flag gets a line of its own, so that the descriptions fit in 80 columns. */
const flagWidthMax = 30

/** Commander would print the groups and their flags in the order of their definitions. */
function layoutFor(order: readonly string[]): HelpConfiguration {
  const standard = new Help()
  return {
    visibleOptions: (command) => standard.visibleOptions(command).sort((a, b) => order.indexOf(a.name()) - order.indexOf(b.name())),
    groupItems: (_, visible, groupOf) => standard.groupItems(visible, visible, groupOf),
    padWidth: (command, help) => Math.min(standard.padWidth(command, help), flagWidthMax),
    formatItem(term, width, description, help) {
      if (term.length <= width) return standard.formatItem.call(help, term, width, description, help)
      return `  ${term}\n${standard.formatItem.call(help, '', width, description, help)}`
    },
  }
}

/** Shortens only the printed help. Completion and the suggestions for a misspelled flag still know every flag. */
function shortHelpFor(names: readonly string[]): Help['formatHelp'] {
  return (command, help) => {
    const shown = names.flatMap((name) => help.visibleOptions(command).filter((flag) => flag.name() === name))
    const short = Object.assign(new Help(), help, {
      visibleArguments: () => [],
      visibleOptions: () => shown,
      groupItems: (_: unknown, items: unknown[]) => new Map([['Options:', items]]),
    })
    return `${Help.prototype.formatHelp.call(short, command, short)}\n"troupe help ${pathOf(command)} --all" lists all flags.\n`
  }
}

/** Call it when the command tree is complete. */
export function addFlagGroups(program: Command): void {
  for (const command of withDescendants(program)) {
    const groups = flagGroups[pathOf(command)]
    if (!groups) continue
    const headings = new Map(Object.entries(groups).flatMap(([heading, names]) => names.split(' ').map((name) => [name, heading] as const)))
    const shortNames = shortHelpFlags[pathOf(command)]?.split(' ')
    const layout = { ...layoutFor([...headings.keys()]), ...(shortNames && { formatHelp: shortHelpFor(shortNames) }) }
    // Commands share the program's help flag, which must stay without a group.
    command.helpOption('-h, --help', 'Show help').configureHelp(layout)
    for (const flag of command.createHelp().visibleOptions(command)) {
      const heading = headings.get(flag.name())
      if (heading) flag.helpGroup(heading)
    }
  }
}
