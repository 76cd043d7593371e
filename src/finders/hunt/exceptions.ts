/** When a difference from the runs without faults is excused. faults/verdicts/filters.ts has the reasons. Any other is ranked by harm.ts. */

import { isCustom } from '../../faults/verdicts/custom-resources.js'
import type { FilterName } from '../../faults/verdicts/filters.js'
import type { KubeObject } from '../../kubernetes/api/meta/object.js'

/** The values of an observedGeneration. */
export const generations = { current: '"<current>"', outdated: '"<outdated>"' } as const

export interface FieldFacts {
  readonly path: string
  readonly expected?: string
  readonly actual?: string
  /** These three are as in Detour. */
  readonly skip?: { readonly needsNoUpdate: boolean } | undefined
  readonly hasRolledBack?: boolean
  /** The object is a custom resource, and the operator fails to reach its application with and without the fault. */
  readonly isCutOff: boolean
  /** Whether the field has this value at some stage without faults. */
  hasHad(value: string): boolean
}

const isStamp = (path: string, value = ''): boolean => /^status\.|metadata\.annotations\./.test(path) && value.includes('<time>')

export const exceptions = {
  'missing-stamp': ({ path, expected, actual, skip }: FieldFacts) => skip?.needsNoUpdate === true && !actual && isStamp(path, expected),
  'added-stamp': ({ path, expected, actual, hasRolledBack = false }: FieldFacts) => hasRolledBack && !expected && isStamp(path, actual),
  'lazy-generation': ({ expected, actual, skip, hasHad }: FieldFacts) =>
    expected === generations.outdated
      ? actual === generations.current
      : actual === generations.outdated && skip !== undefined && hasHad(actual),
  'status-without-application': ({ path, isCutOff }: FieldFacts) => isCutOff && path.startsWith('status.'),
  'retained-claim': (claim: { readonly isMounted: boolean; readonly hasExisted: boolean }) => !claim.isMounted && !claim.hasExisted,
  'rolled-pod': ({ kind, metadata }: KubeObject, by: { readonly operator: boolean; readonly ownersDeletion: boolean }) =>
    kind === 'Pod' && metadata.ownerReferences?.[0]?.apiVersion === 'apps/v1' && !by.operator && !by.ownersDeletion,
  'stalled-rollout': (isUpdated: Readonly<Record<'withoutFaults' | 'withFault', boolean | undefined>>) =>
    isUpdated.withoutFaults === false && isUpdated.withFault === true,
  'repeated-task': (object: KubeObject) => ['Pod', 'Job'].includes(object.kind) && !isCustom(object),
  'late-dependent': ({ metadata }: KubeObject, wasDeleted: (uid: string) => boolean) =>
    (metadata.ownerReferences ?? []).some(({ uid }) => wasDeleted(uid)),
  'scheduled-job': ({ kind, metadata: { name, ownerReferences: [owner] = [] } }: KubeObject) =>
    kind === 'Job'
      ? owner?.kind === 'CronJob' && /-\d{8}$/.test(name)
      : kind === 'Pod' && owner?.kind === 'Job' && /-\d{8}$/.test(owner.name),
} satisfies Partial<Record<FilterName, unknown>>

const ofFields = ['missing-stamp', 'added-stamp', 'lazy-generation', 'status-without-application'] as const

/** The filter that lets the field differ, if there is one. */
export const excuseFor = (field: FieldFacts): FilterName | undefined => ofFields.find((name) => exceptions[name](field))
