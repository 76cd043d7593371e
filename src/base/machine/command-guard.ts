/**
 * Stops a user's command that is meant for Troupe from changing the user's own cluster. A kubectl or helm runs only after a trial
 * (client-trial.ts) has shown that it uses the kubeconfig that it is given. If one on the PATH fails the trial, commands find a script in
 * its place (guarded-clients.ts), which adds flags that select the kubeconfig, or else refuses.
 */
import { delimiter } from 'node:path'
import { CodedError, messageOf } from '../errors.js'
import { allFlags, isKubectlPlugin, refusalOf, whyNoPlugin, withAllFlags, withKubeconfigOfWrite } from './client-flags.js'
import { type ClientName, clientNameOf, clientNames, isBroken, tryClient } from './client-trial.js'
import { writeDirectingClient, writeRefusingClient } from './guarded-clients.js'

interface Invocation {
  /** The program and its arguments. */
  readonly argv: readonly string[]
  /** To add to the command's environment. */
  readonly variables: { readonly KUBECONFIG: string; readonly PATH?: string }
}

export type GuardedCommand = (kubeconfig: string) => Invocation

export interface GuardOptions {
  /** The commands' environment. */
  readonly env: NodeJS.ProcessEnv
  /** The commands' working directory, by which a launcher may choose its cluster. */
  readonly cwd?: string
  /** The error code with which a command is refused. */
  readonly code: string
}

/** What a client needs to reach a given cluster: only KUBECONFIG, all the flags, or something that Troupe cannot give it. */
type Proof = { readonly needs: 'variable' | 'flags' } | { readonly needs: 'refusal'; readonly refusal: string }

const whyUnproved = 'a trial read did not reach Troupe, even with --kubeconfig'
/** Where Node looks for a program if there is no PATH. */
const defaultPath = '/usr/bin:/bin'

/** Where Terraform's Kubernetes and Helm providers find a cluster and its credentials. They do not read KUBECONFIG. */
const terraformVariables = [
  ...['CONFIG', 'CONFIG_PATH', 'CONFIG_PATHS', 'CTX', 'CTX_AUTH_INFO', 'CTX_CLUSTER', 'HOST', 'PROXY_URL', 'TLS_SERVER_NAME'],
  ...['TOKEN', 'USER', 'PASSWORD', 'CLIENT_CERT_DATA', 'CLIENT_KEY_DATA', 'CLUSTER_CA_CERT_DATA'],
].map((name) => `KUBE_${name}`)
const ansiblePrefix = 'K8S_AUTH_'

/** Removes the variables that client libraries and tools prefer to KUBECONFIG, because they would lead to the user's cluster or releases. */
export function withoutOtherClusters(env: NodeJS.ProcessEnv): NodeJS.ProcessEnv {
  const names = [
    ...['KUBERNETES_SERVICE_HOST', 'KUBERNETES_SERVICE_PORT', 'KUBERNETES_MASTER', 'HELM_KUBECONTEXT'],
    ...(env['HELM_KUBEAPISERVER'] ? ['HELM_KUBEAPISERVER', 'HELM_KUBETOKEN', 'HELM_KUBECAFILE', 'HELM_KUBETLS_SERVER_NAME'] : []),
    ...(env['HELM_DRIVER'] === 'sql' ? ['HELM_DRIVER'] : []),
    ...terraformVariables,
  ]
  return Object.fromEntries(Object.entries(env).filter(([name]) => !names.includes(name) && !name.startsWith(ansiblePrefix)))
}

/** Checks commands before they run. It caches the result of each program's trial. */
export class CommandGuard {
  readonly #options: GuardOptions
  readonly #proofs = new Map<string, Promise<Proof>>()
  #guardedFolders: Promise<string[]> | undefined

  constructor(options: GuardOptions) {
    this.#options = options
  }

  /**
   * Returns the command with the flags and variables that direct it to Troupe. Rejects if it is a kubectl or helm that no flags can direct
   * there, or if one on the PATH cannot be replaced.
   */
  async prepare(command: readonly string[]): Promise<GuardedCommand> {
    this.#guardedFolders ??= Promise.all(clientNames.map((name) => this.#replaceOnPath(name))).then((folders) => folders.flat())
    const [argvFor, folders] = await Promise.all([this.#direct(command), this.#guardedFolders])
    const path = folders.length > 0 ? { PATH: [...folders, this.#options.env['PATH'] ?? defaultPath].join(delimiter) } : {}
    return (kubeconfig) => ({ argv: argvFor(kubeconfig), variables: { KUBECONFIG: kubeconfig, ...path } })
  }

  async #direct(command: readonly string[]): Promise<(kubeconfig: string) => readonly string[]> {
    const [program = ''] = command
    const name = clientNameOf(program)
    if (!name) return () => command
    const proof = await this.#proofOf(name, program)
    if (proof.needs === 'refusal') throw new CodedError(this.#options.code, proof.refusal)
    if (proof.needs === 'variable') return (kubeconfig) => withKubeconfigOfWrite(name, command, kubeconfig)
    if (isKubectlPlugin(name, command)) throw new CodedError(this.#options.code, refusalOf(name, program, whyNoPlugin))
    return (kubeconfig) => withAllFlags(name, command, kubeconfig)
  }

  /** Returns the folder of the script that replaces this client, or no folder if the client is safe or missing. */
  async #replaceOnPath(name: ClientName): Promise<string[]> {
    const { needs } = await this.#proofOf(name, name)
    if (needs === 'variable') return []
    const { env, cwd, code } = this.#options
    if (needs === 'refusal' && (await isBroken({ name, program: name, env, cwd }))) return []
    try {
      return [await (needs === 'flags' ? writeDirectingClient(name) : writeRefusingClient(name, refusalOf(name, name, whyUnproved)))]
    } catch (cause) {
      const refusal = refusalOf(name, name, 'it ignores KUBECONFIG, and Troupe cannot replace it on the PATH')
      throw new CodedError(code, `${refusal}\n${messageOf(cause)}`, { cause })
    }
  }

  #proofOf(name: ClientName, program: string): Promise<Proof> {
    const proof = this.#proofs.get(program) ?? this.#prove(name, program)
    this.#proofs.set(program, proof)
    return proof
  }

  async #prove(name: ClientName, program: string): Promise<Proof> {
    const client = { name, program, env: this.#options.env, cwd: this.#options.cwd }
    const plain = await tryClient(client)
    // The caller reports a program that cannot be started.
    if (plain.hasArrived || !plain.hasStarted) return { needs: 'variable' }
    const { hasArrived, failure, output } = await tryClient(client, (kubeconfig) => allFlags(name, kubeconfig))
    if (hasArrived) return { needs: 'flags' }
    const printed = failure || output.trim().split('\n')[0]
    const lines = [refusalOf(name, program, whyUnproved), ...(printed ? [`The trial ended with: ${printed}`] : [])]
    return { needs: 'refusal', refusal: lines.join('\n') }
  }
}
