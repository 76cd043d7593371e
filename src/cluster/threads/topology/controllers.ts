/**
 * Builds the child specs of a cluster's controllers, and of their activator, from src/kubernetes/controllers/catalog.ts. See src/cluster/threads/README.md.
 */

import { minorOf, type Versioned } from '../../../base/kubernetes-version.js'
import type { WorkerSpec } from '../../../kernel/supervision/child-spec.js'
import type { Gates } from '../../../kubernetes/api/gates/history.js'
import { featureApis, inRelease } from '../../../kubernetes/api/meta/promoted.js'
import type { Prefill } from '../../../kubernetes/apiserver/config.js'
import type { ControllerAccount } from '../../../kubernetes/apiserver/protocol.js'
import { controllerCatalog } from '../../../kubernetes/controllers/catalog.js'
import type { ActivatorConfig } from '../../../kubernetes/controllers/framework/activation/config.js'
import type { ControllerDefinition, PrivateSettings } from '../../../kubernetes/controllers/framework/definition.js'
import { holdsVolumes } from '../../config/node-mounts.js'
import type { ClusterSettings } from '../../config/options.js'
import type { ClusterPki } from '../pki/pki.js'
import { electionOf } from './leader-election.js'
import { nodeIpamOf } from './pod-network.js'
import { worker } from './workers.js'

/** The part of each definition that the API server needs. */
export const controllerAccounts: readonly ControllerAccount[] = controllerCatalog.map((definition) => ({
  name: definition.name,
  ...pick(definition, ['serviceAccount', 'user', 'rules', 'requiresApi']),
}))

export function prefillOf({ components }: ClusterSettings, pki: ClusterPki): Prefill {
  const enabled = controllerCatalog.filter(({ name, isPrefilled }) => isPrefilled && !components?.controllersOff.includes(name))
  return { controllers: enabled.map(({ name }) => name), rootCa: components?.controllerSettings.rootCa ?? pki.caCertificate }
}

interface ControllerEnvironment {
  readonly pki: ClusterPki
  readonly directory: string
  readonly prefills?: boolean
  readonly followsHints?: boolean
}

/** Returns the enabled controllers. Those with triggers start on demand, and are followed by the activator that starts them. */
export function controllerWorkers(settings: ClusterSettings, environment: ControllerEnvironment, powerLossObstacle?: string): WorkerSpec[] {
  const { pki, directory, prefills } = environment
  const { components, kubernetesVersion } = settings
  const apisOn = components?.apiServer.apisOn ?? []
  const apis = featureApis({ ...components?.apiServer, kubernetesVersion })
  const shared = {
    ...electionOf(settings, 'kube-controller-manager'),
    kubernetesVersion,
    rootCa: pki.caCertificate,
    ...components?.controllerSettings,
    ...(settings.skipsMinReady ? { skipsMinReady: true } : {}),
    ...(apisOn.length > 0 ? { apisOn } : {}),
  }
  const available = { ...privateSettingsOf(settings, pki, directory), ...(powerLossObstacle && { powerLossObstacle }) }
  const isEnabled = (definition: ControllerDefinition): boolean => {
    const { name, requiresApi, requiresSetting } = definition
    const isTurnedOff = components?.controllersOff.includes(name)
    const hasApi = !requiresApi || requiresApi.some((api) => apis.includes(api))
    const hasSetting = !requiresSetting || available[requiresSetting] !== undefined
    return isInRelease(definition, shared) && !isTurnedOff && hasApi && hasSetting
  }
  const enabled = controllerCatalog.filter(isEnabled)
  const onDemand = enabled.filter((one) => one.triggers && !isAlwaysActive(one, apisOn))
  const triggers = Object.fromEntries(onDemand.map((one) => [one.name, triggersIn(one, shared)]))
  const specs = enabled.map(({ name, privateSettings = [], startsWithNodes, isPrefilled }) => {
    const hasWorkAtStart = (isPrefilled && !prefills) || (startsWithNodes && settings.nodes.length > 0)
    const workers = components?.workers[name]
    const config = { controller: name, ...shared, ...pick(available, privateSettings), ...(workers === undefined ? {} : { workers }) }
    const firstState = hasWorkAtStart ? 'active' : 'dormant'
    return worker('controller', name, config, name in triggers ? { onDemand: firstState } : {})
  })
  if (onDemand.length === 0) return specs
  return [...specs, activatorWorker(settings, environment, enabled, triggers)]
}

/** `triggers` has an entry for each of the `enabled` controllers that starts on demand. */
function activatorWorker(
  settings: ClusterSettings,
  { pki, prefills, followsHints }: ControllerEnvironment,
  enabled: readonly ControllerDefinition[],
  triggers: ActivatorConfig['triggers'],
): WorkerSpec {
  const hints = followsHints ? enabled.flatMap((one) => (one.hints ? [[one.name, one.hints] as const] : [])) : []
  const { election } = electionOf(settings, 'kube-controller-manager')
  const config: ActivatorConfig = {
    triggers,
    hints: Object.fromEntries(hints),
    prefilled: prefills ? prefillOf(settings, pki).controllers : [],
    ...(settings.keepsControllersActive && { keepsControllersActive: true }),
    ...(election && { elected: { election, names: Object.keys(triggers) } }),
  }
  return worker('activator', 'activator', config)
}

/** It does not read the table of gates, which the main thread would have to load at every start. */
function isInRelease({ since, requiresGate }: Pick<ControllerDefinition, 'since' | 'requiresGate'>, gates: Gates): boolean {
  if (requiresGate && gates.gatesOff?.includes(requiresGate)) return false
  if (requiresGate && gates.gatesOn?.includes(requiresGate)) return true
  return !since || minorOf(since) <= minorOf(gates.kubernetesVersion)
}

function triggersIn({ triggers = [] }: ControllerDefinition, release: Versioned): NonNullable<ControllerDefinition['triggers']> {
  return triggers
    .filter(({ since }) => !since || minorOf(since) <= minorOf(release.kubernetesVersion))
    .map((trigger) => ({ ...trigger, resource: inRelease(trigger.resource, release) }))
}

function isAlwaysActive({ alwaysActiveWithGroup: group }: ControllerDefinition, apisOn: readonly string[]): boolean {
  return group !== undefined && apisOn.some((api) => api.startsWith(`${group}/`))
}

function privateSettingsOf(settings: ClusterSettings, pki: ClusterPki, directory: string): PrivateSettings {
  const nodeIpam = nodeIpamOf(settings)
  const { all, ...signing } = settings.components?.signing ?? {}
  const pair = all ?? (pki.caKey ? { certificate: pki.caCertificate, key: pki.caKey } : undefined)
  return {
    ...(nodeIpam ? { nodeIpam } : {}),
    ...(pair || signing.bySigner ? { signing: { ...pair, ...signing } } : {}),
    volumeDirectory: `${settings.sharedHost?.nodeDirectory ?? directory}/volumes`,
    localPathDirectory: settings.nodeMounts?.find(holdsVolumes)?.hostPath,
    ...(settings.couldUseCloudAddon && { couldUseCloudAddon: true }),
    nodeLocalVolumes: Boolean(settings.advertiseAddress),
    createsVolumeFolders: settings.runtime !== 'sim' && !settings.advertiseAddress,
    simulatesPods: settings.runtime === 'sim' && !settings.advertiseAddress,
  }
}

/** Copies those of `keys` that the object has. */
function pick<T extends object, K extends keyof T>(object: T, keys: readonly K[]): Partial<Pick<T, K>> {
  return Object.fromEntries(keys.filter((key) => key in object).map((key) => [key, object[key]])) as Partial<Pick<T, K>>
}
