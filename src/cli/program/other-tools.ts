/** Prints a hint when a user types a command of minikube, kind, k3d, kubectl or Helm. Commander would only suggest a similar spelling. */
import type { Command } from 'commander'
import { pathOf } from './command-path.js'

const startCluster = 'Start a cluster with "troupe start", or in the foreground with "troupe up".'
const importImage = 'Load an image with "docker save IMAGE | troupe image import -".'
const buildImage = `Troupe does not build images. ${importImage}`
const useKubectl = 'Use kubectl or Helm, which find the cluster after "troupe start".'
const printUrls = '"troupe status" lists the URL of each NodePort, LoadBalancer and Ingress. They need no tunnel.'
const listClusters = 'List clusters with "troupe list".'
const printKubeconfig = 'Print the kubeconfig with "troupe kubeconfig". "troupe start" merges it into yours.'

/** Each key is a comma-separated list of commands, as typed after `troupe`. A match of two words wins over a match of one. */
const hints: Readonly<Record<string, string>> = {
  'create, cluster, cluster create, cluster start, init, new, launch': startCluster,
  'cluster stop, pause, halt, shutdown': 'Stop a cluster with "troupe stop". "troupe start" brings it back with its data.',
  'unpause, resume, restart': 'Run "troupe stop" if the cluster is running, and then "troupe start".',
  'cluster delete, cluster rm, destroy, purge': 'Delete a cluster with "troupe delete".',
  'get clusters, cluster list, cluster ls, cluster get, clusters': listClusters,
  'kind create, kind delete, kind get, kind load, kind export, kind version':
    'Run export PATH="$(troupe kind):$PATH", and then the same command without "troupe".',
  profile: `${listClusters} Other commands select one with --name.`,
  'get kubeconfig, export kubeconfig, update-context': printKubeconfig,
  'get nodes': 'List nodes with "troupe node list" or "kubectl get nodes".',
  'create node, node create': 'Add a node with "troupe node add".',
  'load, cache, image load, image add, docker-env, podman-env': importImage,
  'build, image build': buildImage,
  images: 'List images with "troupe image ls".',
  'service, tunnel, ip, expose': printUrls,
  'addons, addon, enable, disable': '"troupe start" enables all add-ons. Choose them with "troupe start --addons LIST".',
  mount: 'Share a folder with the nodes by "troupe start --node-mount FOLDER:PATH".',
  registry: 'Troupe runs no registry. Pods can pull from one on localhost, and "troupe image import" needs none.',
  ssh: 'Open a shell with "troupe node exec NODE sh". "troupe logs kubelet-NODE" prints the log of its kubelet.',
  config: 'Give a configuration file with "troupe start --config FILE". The cluster remembers its options.',
  'lint, validate, score, template, test': 'Check manifests or a chart with "troupe check PATH".',
  'get, apply, describe, run, exec, top, scale, edit, rollout, port-forward, kubectl, install, upgrade, uninstall, helm': useKubectl,
}

const hintByWords = new Map(Object.entries(hints).flatMap(([lines, hint]) => lines.split(', ').map((line) => [line, hint] as const)))

/** Hints for a word that follows one of Troupe's commands that takes no argument. */
const extraWords: Readonly<Record<string, string>> = {
  'delete cluster': 'Delete a cluster with "troupe delete", and select it with --name.',
  'delete clusters': `${listClusters} Delete each with "troupe delete --name NAME".`,
}

/** Ends with a usage error if `args` start with another tool's command that is not also one of Troupe's. */
export function refuseOtherToolsCommand(program: Command, args: readonly string[]): void {
  const [first = '', second = ''] = args
  const find = (parent: Command, name: string) => parent.commands.find((one) => [one.name(), ...one.aliases()].includes(name))
  const command = find(program, first)
  if (command && find(command, second)) return
  const words = `${command ? pathOf(command) : first} ${second}`
  const hint = hintByWords.get(words) ?? extraWords[words] ?? (command ? undefined : hintByWords.get(first))
  if (hint) program.error(`error: unknown command '${command || hintByWords.has(words) ? `${first} ${second}` : first}'\n${hint}`)
}
