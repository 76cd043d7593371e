/** The results of an application that is not rehearsed, because it cannot be built or has what the check does not model. */
import { formatPath } from '../../../../base/schema.js'
import { describeObject } from '../../../../faults/verdicts/invariants/cluster-state.js'
import { some } from '../../../../faults/verdicts/report/parts.js'
import type { KubeObject } from '../../../../kubernetes/api/meta/object.js'
import { isHook } from '../../../../kubernetes/api/meta/release-hooks.js'
import { Acceptance, entriesFor } from '../../accepted.js'
import { causeDigest, findingId, wordsOf } from '../../finding-id.js'
import { deployerOf } from '../../input/gitops.js'
import { identityOf, referenceOf } from '../../objects.js'
import type { AcceptedManifestFinding, ManifestFinding } from '../../types.js'
import type { CheckedApplication } from '../combine.js'
import type { SyncFailure } from '../fields.js'
import { type Application, guessesOf } from './application.js'
import type { Locations } from './locations.js'
import type { Unit } from './unit.js'

type Verdict = Omit<CheckedApplication, 'name' | 'location'>

/** Undefined if the check models all that the application uses. */
export function unsupportedVerdict({ unsupported, content }: Application, unit?: Unit): Verdict | undefined {
  const ofObjects = (unit?.objects ?? []).flatMap((object) =>
    (content?.policyOf?.(object).unsupported ?? []).map((name) => `${name} of ${describeObject(object)}`),
  )
  const names = [...unsupported.keys(), ...ofObjects]
  return names.length > 0 ? { status: 'inconclusive', reason: `the check does not model ${some(names)}` } : undefined
}

const assumedSources = ({ assumed }: Application): string[] =>
  assumed.all.flatMap(({ filter, subject }) => (filter === 'own-source' ? (subject ?? []) : []))

/** The checked files cannot stand for both the old and the new source, as when a change names another tag. */
export function movedSourceVerdict(now: Application, before: Application): Verdict | undefined {
  // A failure that did not end the build and is in no file, such as an invalid source, does not depend on the source's files.
  if (now.content && now.failure && 'field' in now.failure.place) return undefined
  const moved = assumedSources(now).find((source) => !assumedSources(before).includes(source))
  return moved === undefined
    ? undefined
    : { status: 'inconclusive', reason: `its source is now ${moved}, and the check has only your files` }
}

/**
 * Flux and Argo CD can sync a commit before its new options have reached the application. So it is left to chance whether an object
 * survives a change that both removes it and turns its pruning off.
 */
export function racyPruningVerdict(now: Application, unit: Unit, before: Application, oldUnit: Unit): Verdict | undefined {
  // Helm keeps an object only by its own annotation, and a downloaded chart changes together with the options.
  if (before.content?.charts?.length) return undefined
  const prunes = ({ content }: Application, object: KubeObject): boolean => content?.prunes === true && !content.policyOf?.(object).isKept
  const present = new Set(unit.objects.map(identityOf))
  // Flux has no option but `prune`. Its marks on objects arrive with the commit.
  if (now.content?.prunes && !now.content.isSynced) return undefined
  const racy = oldUnit.objects.filter((one) => !present.has(identityOf(one)) && !isHook(one) && prunes(before, one) && !prunes(now, one))
  if (racy.length === 0) return undefined
  return {
    status: 'inconclusive',
    reason: `${some(racy.map(describeObject))} may be pruned before the new options apply. Change those in an earlier commit`,
  }
}

export interface Failed {
  /** The application's name in the result. */
  readonly name: string
  readonly application: Application
  readonly failure: SyncFailure
  /** The failure's message, without the workspace's paths. */
  readonly reason: string
  /** Why the base revision's application could not be built, if it could not. */
  readonly baseReason: string | undefined
}

/** The failure is a finding. If that is accepted or the base has it too, the application is still not checked, and so does not pass. */
export function failedVerdict(failed: Failed, locations: Locations, accepted: readonly AcceptedManifestFinding[]): Verdict {
  const { name, application, failure, reason, baseReason } = failed
  const guessed = guessesOf(application)
  const hasUnknownValues = guessed.length + application.unknownValues.length > 0
  if ((failure.dependsOnValues && hasUnknownValues) || guessed.some(([value]) => reason.includes(value)))
    return { status: 'left-out', reason }
  const declared = application.declaration?.object
  const { place } = failure
  const field = 'field' in place && declared ? place.field : []
  const rule = 'sync-failed'
  const object = declared ? referenceOf(declared) : { kind: 'Kustomization', namespace: '', name: application.name }
  const causeOf = (text: string): string | undefined => causeDigest(rule, wordsOf(text))
  const finding: ManifestFinding = {
    ...{ id: findingId({ rule, object, cause: causeOf(reason) }), rule, object, field: formatPath(field), application: name },
    message: `${declared ? `${deployerOf(declared)} cannot sync` : 'kustomize cannot build'} it: ${reason}`,
    location: ('file' in place ? locations.own(place) : undefined) ?? locations.of(application, field) ?? { file: application.name },
    remedy: 'Correct the file as the message asks.',
    ...{ story: [], seeds: [], replay: { seed: '1', seeds: 1 }, timeline: 0, workloads: [] },
  }
  const acceptedFor = new Acceptance(entriesFor(name, accepted), [finding]).reasonFor(finding)
  const isInBase = baseReason !== undefined && causeOf(baseReason) === causeOf(reason)
  const isOpen = acceptedFor === undefined && !isInBase
  return {
    ...(isOpen ? { status: 'failed' } : { status: 'left-out', reason }),
    result: {
      outcome: isOpen ? 'failed' : 'inconclusive',
      findings: [{ ...finding, ...(acceptedFor !== undefined && { accepted: acceptedFor }), ...(isInBase && { isInBase }) }],
      accepted: entriesFor(name, accepted).map((entry) => ({ ...entry, status: 'untested', gap: 'an application could not be built' })),
      ...{ checked: [], notChecked: [], notes: [], assumed: [], workloads: [], nodes: 0, zones: 0, seeds: [], timelines: [] },
    },
  }
}
