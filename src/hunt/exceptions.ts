/** Everything that may differ from the runs without faults and is not even a note. Any other difference is ranked by harm.ts. */
import type { KubeObject } from '../api/meta/object.js'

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
  missingStamp: {
    reason: 'a time such as restartedAt is missing, because the operator never saw the update that sets it',
    applies: ({ path, expected, actual, skip }: FieldFacts) => skip?.needsNoUpdate === true && !actual && isStamp(path, expected),
  },
  addedStamp: {
    reason: 'a time such as restartedAt was added, because returning from an old or edited state is an update',
    applies: ({ path, expected, actual, hasRolledBack = false }: FieldFacts) => hasRolledBack && !expected && isStamp(path, actual),
  },
  lazyGeneration: {
    reason: 'an observedGeneration differs, because the operator writes it only with other changes to the status',
    applies: ({ expected, actual, skip, hasHad }: FieldFacts) =>
      expected === generations.outdated
        ? actual === generations.current
        : actual === generations.outdated && skip !== undefined && hasHad(actual),
  },
  statusWithoutApplication: {
    reason: "a custom resource's status differs, because a pass that cannot reach the application may end before it writes the status",
    applies: ({ path, isCutOff }: FieldFacts) => isCutOff && path.startsWith('status.'),
  },
  retainedClaim: {
    reason: 'a claim that a StatefulSet retains is missing, because the operator never saw the size that needed it',
    applies: (claim: { readonly isMounted: boolean; readonly hasExisted: boolean }) => !claim.isMounted && !claim.hasExisted,
  },
  rolledPod: {
    reason: 'a workload replaced its pods, because its template returned from an old or edited state',
    applies: ({ kind, metadata }: KubeObject, by: { readonly operator: boolean; readonly ownersDeletion: boolean }) =>
      kind === 'Pod' && metadata.ownerReferences?.[0]?.apiVersion === 'apps/v1' && !by.operator && !by.ownersDeletion,
  },
  stalledRollout: {
    reason: 'pods got an update that stalls without faults, because the operator cannot reach its application (see --stand-ins)',
    applies: (isUpdated: Readonly<Record<'withoutFaults' | 'withFault', boolean | undefined>>) =>
      isUpdated.withoutFaults === false && isUpdated.withFault === true,
  },
  repeatedTask: {
    reason: 'a pod or Job came and went, because those are meant to be run again',
    applies: ({ kind }: KubeObject) => kind === 'Pod' || kind === 'Job',
  },
  lateDependent: {
    reason: "a dependent came and went, because the operator learned of its deletion before its owner's",
    applies: ({ metadata }: KubeObject, wasDeleted: (uid: string) => boolean) =>
      (metadata.ownerReferences ?? []).some(({ uid }) => wasDeleted(uid)),
  },
  scheduledJob: {
    reason: "a CronJob's Job or its pod differs, because only some runs include the minute in its name",
    applies: ({ kind, metadata: { name, ownerReferences: [owner] = [] } }: KubeObject) =>
      kind === 'Job'
        ? owner?.kind === 'CronJob' && /-\d{8}$/.test(name)
        : kind === 'Pod' && owner?.kind === 'Job' && /-\d{8}$/.test(owner.name),
  },
} as const

const ofFields = [exceptions.missingStamp, exceptions.addedStamp, exceptions.lazyGeneration, exceptions.statusWithoutApplication]

/** The reason why the field may differ, if there is one. */
export const excuseFor = (field: FieldFacts): string | undefined => ofFields.find(({ applies }) => applies(field))?.reason
