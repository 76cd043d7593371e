/** Adds the flags that direct a kubectl or helm command to a kubeconfig, whatever a launcher in front of the real program chooses. */
import type { ClientName } from './client-trial.js'

/** The flags besides --kubeconfig that choose a cluster or its credentials. An empty value clears what a launcher has set. */
const overrides: Readonly<Record<ClientName, readonly string[]>> = {
  kubectl: ['--context', '--cluster', '--server', '--user', '--token', '--certificate-authority'],
  helm: ['--kube-context', '--kube-apiserver', '--kube-token', '--kube-ca-file'],
}

/**
 * Subcommands that get an explicit --kubeconfig, because a launcher may route writes differently from the trial's read. Other subcommands
 * do not get it, because they may be plugins that reject the flag.
 */
const writingCommands: Readonly<Record<ClientName, readonly string[]>> = {
  kubectl: [
    ...['annotate', 'apply', 'autoscale', 'certificate', 'cordon', 'cp', 'create', 'debug', 'delete', 'drain', 'edit', 'exec', 'expose'],
    ...['label', 'patch', 'replace', 'rollout', 'run', 'scale', 'set', 'taint', 'uncordon'],
  ],
  helm: ['install', 'upgrade', 'uninstall', 'delete', 'rollback', 'test'],
}

const otherKubectlCommands = [
  ...['api-resources', 'api-versions', 'attach', 'auth', 'cluster-info', 'completion', 'config', 'describe', 'diff', 'events', 'explain'],
  ...['get', 'help', 'kuberc', 'kustomize', 'logs', 'options', 'plugin', 'port-forward', 'proxy', 'top', 'version', 'wait'],
]

export const launcherAdvice = (name: string): string =>
  `It may be a launcher that chooses a cluster itself, such as a mise shim or MicroK8s's. Put the folder of the real ${name} first on the PATH`

/** For a client that follows KUBECONFIG. */
export function withKubeconfigOfWrite(name: ClientName, command: readonly string[], kubeconfig: string): string[] {
  const isWrite = subcommandsOf(command).some((word) => writingCommands[name].includes(word))
  return withFlags(command, isWrite ? [`--kubeconfig=${kubeconfig}`] : [])
}

/** For a client that follows only flags. */
export const withAllFlags = (name: ClientName, command: readonly string[], kubeconfig: string): string[] =>
  withFlags(command, allFlags(name, kubeconfig, ownFlagsOf(command)))

/** kubectl gives a plugin the launcher's environment, and the plugin may ignore flags. Helm gives its plugins what the flags select. */
export function isKubectlPlugin(name: ClientName, [, first = '-']: readonly string[]): boolean {
  return name === 'kubectl' && !first.startsWith('-') && ![...writingCommands.kubectl, ...otherKubectlCommands].includes(first)
}

export const refusalOf = (name: ClientName, program: string, why: string): string =>
  `Cannot run "${program}": ${why}, so the command could change another cluster.\n${launcherAdvice(name)}.`

export const whyNoPlugin = 'it ignores KUBECONFIG, and flags cannot direct a plugin'

export const allFlags = (name: ClientName, kubeconfig: string, except: readonly string[] = []): string[] => [
  `--kubeconfig=${kubeconfig}`,
  ...overrides[name].filter((flag) => !except.includes(flag)).map((flag) => `${flag}=`),
]

/** The words that may be the subcommand. If flags come first, it can be any word, because some of those flags take a value. */
const subcommandsOf = ([, ...args]: readonly string[]): readonly string[] => (args[0]?.startsWith('-') ? args : args.slice(0, 1))

/**
 * The flags that must not be added, because this kubectl command gives them another meaning. In `create rolebinding`, --user adds a
 * subject.
 */
function ownFlagsOf(command: readonly string[]): readonly string[] {
  if (subcommandsOf(command).includes('config')) return overrides.kubectl
  return command.some((word) => ['rolebinding', 'clusterrolebinding', 'subject'].includes(word)) ? ['--user'] : []
}

/** Adds the flags after the command's own, but leaves out each one that the command sets itself. */
function withFlags(command: readonly string[], flags: readonly string[]): string[] {
  const end = command.includes('--') ? command.indexOf('--') : command.length
  const own = command.slice(0, end)
  const given = own.map((word) => (/^-s(=|http|$)/.test(word) ? '--server' : word.split('=')[0]))
  return [...own, ...flags.filter((flag) => !given.includes(flag.split('=')[0])), ...command.slice(end)]
}
