/**
 * The Pod objects of a command with inCluster, and their ReplicaSet and Deployment. No kubelet runs them, so they need no image, volume
 * or room on a node, and are the same on every runtime.
 */

import { codeOf } from '../../../base/errors.js'
import type { Unstructured } from '../../../cluster/threads/handle/kinds.js'
import type { Cluster } from '../../../cluster/threads/types.js'
import type { KubeObject } from '../../../kubernetes/api/meta/object.js'
import { ConfigError } from '../../../kubernetes/api/pods/config-error.js'
import { type EnvironmentSources, environmentOf } from '../../../kubernetes/api/pods/environment.js'
import type { Container } from '../../../kubernetes/api/types/core-v1.js'
import { type Settings, simulatesPods } from '../options.js'
import { objectId } from '../requests.js'
import { accountOf } from './options.js'
import { operatorContainer } from './pod-template.js'

type Variables = Readonly<Record<string, string | undefined>>

export interface PodIdentity {
  readonly name: string
  readonly namespace: string
  /** Without the variables that the user has set. */
  readonly env: Readonly<Record<string, string>>
}

/** No scheduler has this name. */
const schedulerName = 'troupe-hunt'
const defaultName = 'hunt-operator'
const hashLabel = { 'pod-template-hash': 'hunt' }
const loopback = '127.0.0.1'
const isPodName = (name = ''): boolean => name.length < 64 && name.split('.').every((part) => /^[a-z0-9]([-a-z0-9]*[a-z0-9])?$/.test(part))

export class OwnPods {
  readonly notes = new Set<string>()
  readonly #cluster: Cluster
  readonly #settings: Settings
  readonly #given: Variables
  readonly #namespace: string
  /** KIND/NAME. Uids would not do, because one job's reader also reads the objects of the others. */
  readonly #created = new Set<string>()

  constructor(cluster: Cluster, settings: Settings, inherited: Variables) {
    this.#cluster = cluster
    this.#settings = settings
    this.#given = { ...inherited, ...settings.env }
    this.#namespace = accountOf(settings).namespace
  }

  /** Also true for the lock and the metrics Service that operator-sdk creates once, when it starts. */
  includes({ kind, metadata: { namespace, name, ownerReferences: [owner] = [] } }: KubeObject): boolean {
    const isOfStart = (kind === 'ConfigMap' && owner?.kind === 'Pod') || (kind === 'Service' && name.endsWith('-metrics'))
    return namespace === this.#namespace && this.#created.has(isOfStart ? `${owner?.kind}/${owner?.name}` : `${kind}/${name}`)
  }

  /** One identity for each replica. `settle` waits for the controllers. */
  async install(settle: () => Promise<unknown>): Promise<PodIdentity[]> {
    const replicas = Array.from({ length: this.#settings.replicas ?? 1 }, (_, index) => index + 1)
    const chosen = [this.#given['POD_NAME'], this.#given['HOSTNAME']].filter(isPodName)
    const supplied = (await Promise.all(chosen.map((name) => this.#find(`pod/${name}`)))).find(Boolean)
    if (supplied) return replicas.map(() => this.#identity(supplied.metadata.name, {}))
    const deployment = this.#deploymentFrom(await this.#findSource())
    const names = replicas.map((number) => chosen[0] ?? `${deployment.metadata.name.slice(0, 56)}-hunt-${number}`)
    await this.#create(deployment, [...new Set(names)], settle)
    return Promise.all(names.map(async (name) => this.#identity(name, await this.#variablesOf(name, deployment))))
  }

  #identity(name: string, fromTemplate: PodIdentity['env']): PodIdentity {
    const namespace = this.#namespace
    const all = { HOSTNAME: name, POD_NAME: name, POD_NAMESPACE: namespace, OPERATOR_NAMESPACE: namespace, ...fromTemplate }
    return { name, namespace, env: Object.fromEntries(Object.entries(all).filter(([key]) => this.#given[key] === undefined)) }
  }

  /** With real pods, a Deployment among the manifests runs another program than the command. */
  async #findSource(): Promise<Unstructured | undefined> {
    const { account, home } = accountOf(this.#settings)
    const all: Unstructured[] = simulatesPods(this.#settings) ? await this.#cluster.client.list('deployments', { allNamespaces: true }) : []
    const found = all.filter(({ metadata, spec }) =>
      account && account !== 'default'
        ? metadata.namespace === home && spec.template.spec.serviceAccountName === account
        : /(operator|controller-manager)$/.test(metadata.name),
    )
    const ids = found.map(({ metadata }) => objectId(metadata)).join(', ')
    if (found.length > 1) this.notes.add(`Several Deployments could be the operator's (${ids}). Choose one with --service-account.`)
    if (found.length !== 1) return this.#settings.projectDeployment
    this.notes.add(`The operator's Pod, in namespace ${this.#namespace}, has the template of Deployment ${ids}.`)
    return found[0]
  }

  #deploymentFrom(source: Unstructured | undefined): Unstructured {
    const { name = defaultName, labels = {}, annotations = {} } = source?.metadata ?? {}
    const securityContext = {
      runAsNonRoot: true,
      allowPrivilegeEscalation: false,
      capabilities: { drop: ['ALL'] },
      seccompProfile: { type: 'RuntimeDefault' },
    }
    const { selector, template } = source?.spec ?? {
      selector: { matchLabels: { name } },
      template: { metadata: { labels: { name } }, spec: { containers: [{ name: 'manager', image: `${name}:local`, securityContext }] } },
    }
    const { nodeName: _, serviceAccount: __, priorityClassName: ___, ...pod } = template.spec
    const serviceAccountName = accountOf(this.#settings).account ?? pod.serviceAccountName ?? 'default'
    return {
      apiVersion: 'apps/v1',
      kind: 'Deployment',
      metadata: { name, namespace: this.#namespace, labels, annotations },
      spec: { selector, template: { ...template, spec: { ...pod, schedulerName, serviceAccountName } } },
    }
  }

  /** The Pods come first and are adopted, because a ReplicaSet would give them random names. */
  async #create(deployment: Unstructured, names: readonly string[], settle: () => Promise<unknown>): Promise<void> {
    const cluster = this.#cluster
    const namespace = this.#namespace
    const replicas = names.length
    const { selector, template } = deployment.spec
    const metadata = { ...template.metadata, namespace, labels: { ...template.metadata?.labels, ...hashLabel } }
    for (const [kind, name] of Object.entries({ Namespace: namespace, ServiceAccount: template.spec.serviceAccountName }))
      if (!(await this.#find(`${kind}/${name}`))) await cluster.apply({ apiVersion: 'v1', kind, metadata: { name } }, { namespace })
    await cluster.delete(deployment, { propagationPolicy: 'Foreground' })
    const pods = await cluster.apply(names.map((name) => ({ ...template, apiVersion: 'v1', kind: 'Pod', metadata: { ...metadata, name } })))
    for (const pod of pods) await cluster.client.patch(pod, { status: runningStatus(pod) }, { subresource: 'status' })
    const replicaSet = {
      ...deployment,
      kind: 'ReplicaSet',
      metadata: { name: `${deployment.metadata.name}-hunt`, namespace, labels: metadata.labels },
      spec: {
        replicas,
        selector: { ...selector, matchLabels: { ...selector?.matchLabels, ...hashLabel } },
        template: { ...template, metadata: { ...template.metadata, labels: metadata.labels } },
      },
    }
    const owners: Unstructured[] = []
    for (const owner of [replicaSet, { ...deployment, spec: { ...deployment.spec, replicas } }]) {
      await settle()
      owners.push(...(await cluster.apply(owner)))
    }
    for (const object of [...pods, ...owners]) this.#created.add(`${object.kind}/${object.metadata.name}`)
  }

  async #variablesOf(name: string, deployment: Unstructured): Promise<Record<string, string>> {
    const sources = {
      pod: await this.#find(`pod/${name}`),
      podIp: loopback,
      hostIp: loopback,
      services: [],
      masterNamespace: 'default',
      allocatable: {},
      configMap: (one) => this.#find(`configmap/${one}`),
      secret: (one) => this.#find(`secret/${one}`),
    } as EnvironmentSources
    const container = operatorContainer(deployment) as Container
    const resolves = (part: Partial<Container>): Promise<unknown> =>
      environmentOf({ ...container, env: [], envFrom: [], ...part }, sources).catch((error) => {
        if (!(error instanceof ConfigError)) throw error
        this.notes.add(`The operator lacks a variable of its Deployment: ${error.message}.`)
      })
    const env = [] as NonNullable<Container['env']>[number][]
    const envFrom = [] as NonNullable<Container['envFrom']>[number][]
    for (const one of container.envFrom ?? []) if (await resolves({ envFrom: [one] })) envFrom.push(one)
    for (const one of container.env ?? []) {
      const value = this.#given[one.name]
      if (value !== undefined) env.push({ name: one.name, value })
      // ${NAME} is a placeholder for envsubst.
      else if (!one.value?.includes('${') && (await resolves({ env: [one] }))) env.push(one)
    }
    const variables = await environmentOf({ ...container, env, envFrom }, sources)
    return { OPERATOR_NAME: deployment.metadata.name, ...Object.fromEntries(variables.map((one) => [one.name, one.value])) }
  }

  #find(ref: string): Promise<Unstructured | undefined> {
    return this.#cluster.client.get(ref, { namespace: this.#namespace }).catch((error) => {
      if (codeOf(error) === 'NotFound') return undefined
      throw error
    })
  }
}

function runningStatus({ metadata: { creationTimestamp: time }, spec }: Unstructured): object {
  const running = { ready: true, started: true, restartCount: 0, state: { running: { startedAt: time } } }
  return {
    phase: 'Running',
    startTime: time,
    conditions: ['Initialized', 'ContainersReady', 'Ready'].map((type) => ({ type, status: 'True', lastTransitionTime: time })),
    containerStatuses: spec.containers.map(({ name, image }: Container) => ({ name, image, imageID: image, ...running })),
  }
}
