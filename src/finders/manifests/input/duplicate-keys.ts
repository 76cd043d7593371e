/** The rule `duplicate-key`. The simulated cluster gets the last value of such a key, as a real one does from kubectl. */
import { formatPath } from '../../../base/schema.js'
import { describeObject } from '../../../faults/verdicts/invariants/cluster-state.js'
import type { DuplicateKey } from '../../../kubernetes/api/codec/duplicate-keys.js'
import { semanticallyEqual } from '../../../kubernetes/api/meta/equality.js'
import { stablePath } from '../finding-id.js'
import type { InputProblem } from '../rehearsal-spec.js'
import { withOwnScope } from './broken-links.js'
import type { Entry } from './entries.js'
import { existsAlready } from './gitops.js'

type Deployer = 'flux' | 'argo'

const keysPerObjectMax = 5

const isKind = ({ path }: DuplicateKey): boolean => formatPath(path) === 'kind'
const losesValue = ({ earlier, later }: DuplicateKey): boolean => !semanticallyEqual(earlier, later)

export const findDuplicateKeys = (entries: readonly Entry[], deployer: Deployer | undefined): InputProblem[] =>
  entries.filter(({ manifest }) => !existsAlready(manifest)).flatMap((entry) => problemsOf(entry, deployer))

function problemsOf(entry: Entry, deployer: Deployer | undefined): InputProblem[] {
  const { duplicateKeys = [], helm } = entry.manifest
  if (duplicateKeys.length === 0) return []
  const object = withOwnScope(entry)
  // Many charts write a label twice, and Helm and Argo CD install them. Flux passes every chart through kustomize, which refuses that.
  const allowsEqualValues = deployer === 'argo' || (helm === 'output' && deployer !== 'flux')
  const problemOf = (key: DuplicateKey): InputProblem => ({
    rule: 'duplicate-key',
    object,
    field: key.path,
    cause: stablePath(object, key.path),
    isNote: allowsEqualValues && !losesValue(key),
    ...wordingOf(key, describeObject(object), duplicateKeys),
  })
  // Without a separator, every field that the two objects share is a duplicate.
  const reported = holdsTwoObjects(duplicateKeys) ? duplicateKeys.filter(isKind) : duplicateKeys
  const worstFirst = [...reported.filter(losesValue), ...reported.filter((key) => !losesValue(key))]
  return worstFirst.slice(0, keysPerObjectMax).map(problemOf)
}

const holdsTwoObjects = (keys: readonly DuplicateKey[]): boolean =>
  keys.some(isKind) && keys.some(({ path }) => formatPath(path) === 'metadata')

/** It quotes no value, which could be a Secret's. */
function wordingOf(key: DuplicateKey, name: string, all: readonly DuplicateKey[]): Pick<InputProblem, 'message' | 'remedy'> {
  if (holdsTwoObjects(all))
    return {
      message: `${name} is in one document with another object. kubectl applies only the last of them, and kustomize refuses the file.`,
      remedy: 'Put a line with "---" between the objects.',
    }
  const effect = losesValue(key)
    ? 'kubectl and Helm silently drop the earlier value, and kustomize refuses the file'
    : 'The values are equal, but kustomize refuses the file'
  return {
    message: `${name} has the key ${formatPath(key.path)} twice. ${effect}.`,
    remedy: 'Remove one of the two keys, or merge their values.',
  }
}
