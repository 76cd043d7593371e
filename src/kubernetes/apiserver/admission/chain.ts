/**
 * The admission chain: a mutating phase followed by a validating phase. This file alone defines the order of the plugins, which is
 * upstream's (kubeapiserver/options/plugins.go).
 */

import { isGateOn } from '../../api/gates/history.js'
import type { Kind } from '../../api/kind.js'
import type { PodSecurityConfiguration } from '../../api/pod-security/policy.js'
import { retryWhenResolved } from '../authz/pending-decision.js'
import type { TolerationSeconds } from '../protocol.js'
import type { Attributes } from './attributes.js'
import { certificateApproval, certificateRequester, certificateSigning, certificateSubjectRestriction } from './certificates.js'
import { defaultIngressClass } from './default-ingress-class.js'
import { limitRanger } from './limit-ranger.js'
import type { TimePlugins } from './metrics.js'
import { namespaceLifecycle } from './namespace-lifecycle.js'
import { nodeRestriction } from './node-restriction.js'
import {
  alwaysAdmit,
  alwaysPullImages,
  denyServiceExternalIps,
  extendedResourceToleration,
  limitAntiAffinityTopology,
  namespaceExists,
  podNodeSelector,
} from './opt-in.js'
import { ownerReferencesPermission } from './owner-references.js'
import type { AdmissionContext, AdmissionPlugin, Round } from './plugin.js'
import { podCertificateSigner } from './pod-certificates.js'
import { podGroupProtection, podGroupWorkloadExists } from './pod-groups.js'
import { podResize } from './pod-resize.js'
import { createPodSecurity } from './pod-security.js'
import { createDefaultTolerationSeconds, taintNodesByCondition } from './pod-tolerations.js'
import { podTopologyLabels } from './pod-topology-labels.js'
import { priority } from './priority.js'
import { resourceQuota } from './resource-quota.js'
import { runtimeClass } from './runtime-class.js'
import { serviceAccount } from './service-account.js'
import { defaultStorageClass, persistentVolumeClaimResize, storageObjectInUseProtection } from './storage-defaults.js'
import { clusterTrustBundleAttest } from './trust-bundles.js'

export interface AdmissionChain {
  /** Runs the mutating phase. Throws the first rejection. */
  admit(attributes: Attributes): Promise<void>
  /** Whether admission of this kind may call a webhook. An update then starts from the latest state, to call it only once. */
  callsWebhooks(kind: Kind): boolean
  /** Runs both phases for a request that stores nothing, with only the plugins that handle such requests. */
  admitUnstored(attributes: Attributes): Promise<void>
  /** Runs the validating phase. */
  validate(attributes: Attributes): Promise<void>
}

export interface AdmissionOptions {
  /** The names of disabled plugins. */
  readonly off?: readonly string[] | undefined
  /** The names of enabled plugins that are off by default. */
  readonly on?: readonly string[] | undefined
  readonly podSecurity?: PodSecurityConfiguration | undefined
  readonly tolerationSeconds?: TolerationSeconds | undefined
}

/** The plugins that run before policies and webhooks. */
const early = ({ podSecurity, tolerationSeconds }: AdmissionOptions): readonly AdmissionPlugin[] => [
  alwaysAdmit,
  namespaceLifecycle,
  namespaceExists,
  limitAntiAffinityTopology,
  limitRanger,
  serviceAccount,
  nodeRestriction,
  taintNodesByCondition,
  alwaysPullImages,
  createPodSecurity(podSecurity),
  podNodeSelector,
  priority,
  createDefaultTolerationSeconds(tolerationSeconds),
  extendedResourceToleration,
  defaultStorageClass,
  storageObjectInUseProtection,
  podGroupProtection,
  ownerReferencesPermission,
  persistentVolumeClaimResize,
  runtimeClass,
  certificateRequester,
  podCertificateSigner,
  certificateApproval,
  certificateSigning,
  clusterTrustBundleAttest,
  certificateSubjectRestriction,
  defaultIngressClass,
  denyServiceExternalIps,
  podTopologyLabels,
  podGroupWorkloadExists,
  podResize,
]
/** Quota runs after the webhooks, so that it charges for their mutations. */
const late: readonly AdmissionPlugin[] = [resourceQuota]

const offByDefault: ReadonlySet<AdmissionPlugin> = new Set([
  alwaysAdmit,
  alwaysPullImages,
  denyServiceExternalIps,
  extendedResourceToleration,
  limitAntiAffinityTopology,
  namespaceExists,
  ownerReferencesPermission,
  podNodeSelector,
])

/** The names of the built-in plugins that run by default, in order. */
export const pluginNames: readonly string[] = [...early({}), ...late].filter((one) => !offByDefault.has(one)).map(({ name }) => name)

/** `dynamic` holds the admission policy and webhook plugins, in order. */
export function createAdmissionChain(
  context: AdmissionContext,
  timePlugins: TimePlugins,
  dynamic: readonly AdmissionPlugin[] = [],
  options: AdmissionOptions = {},
): AdmissionChain {
  const plugins = [...early(options), ...dynamic, ...late].filter(
    (one) =>
      (!one.gate || isGateOn(one.gate, context.gates)) &&
      (offByDefault.has(one) ? options.on?.includes(one.name) : !options.off?.includes(one.name)),
  )
  const phasesOf = (plural: string) => {
    const relevant = plugins.filter(({ resources }) => resources?.includes(plural) ?? true)
    const phase = (type: 'admit' | 'validate') =>
      timePlugins(
        type,
        relevant.filter((plugin) => plugin[type]),
      )
    return { mutating: phase('admit'), validating: phase('validate') }
  }
  const byResource = new Map([...new Set(plugins.flatMap(({ resources = [] }) => resources))].map((plural) => [plural, phasesOf(plural)]))
  const forOthers = phasesOf('')
  const webhookPlugins = plugins.filter(({ callsWebhooks }) => callsWebhooks)
  return {
    admit(attributes) {
      const { operation, kind } = attributes
      const { mutating } = byResource.get(kind.plural) ?? forOthers
      let again = false
      const memory = new Map<string, unknown>()
      const run = (number: 0 | 1): Promise<void> => {
        const round: Round = { number, memory, again: () => void (again = true) }
        return mutating.inTurn(operation, ({ admit }) => retryWhenResolved(() => admit?.(attributes, context, round)))
      }
      return mutating.whole(operation, async () => {
        await run(0)
        if (again) await run(1)
      })
    },
    callsWebhooks: (kind) => webhookPlugins.some(({ callsWebhooks }) => callsWebhooks?.(context, kind)),
    async admitUnstored(attributes) {
      const round: Round = { number: 0, memory: new Map(), again: () => {} }
      const applicable = plugins.filter(({ handlesUnstored }) => handlesUnstored)
      for (const { admit } of applicable) await admit?.(attributes, context, round)
      for (const { validate } of applicable) await validate?.(attributes, context)
    },
    validate(attributes) {
      const { operation, kind } = attributes
      const { validating } = byResource.get(kind.plural) ?? forOthers
      return validating.whole(operation, () =>
        validating.inTurn(operation, ({ validate }) => retryWhenResolved(() => validate?.(attributes, context))),
      )
    },
  }
}
