/** Edits that rename, drop, repeat or add objects, or break the references between them. */
import { stringify } from 'yaml'
import { revision } from '../draft.js'
import { annotate, type Edit, pickObject, podOf, referencesOf, titleOf, workloadKinds } from './edit.js'

const rename: Edit['apply'] = (draft, random) => {
  const object = pickObject(draft, random)
  const title = titleOf(object)
  const name = `${object.metadata.name}-${random.pick(['v2', 'new', revision])}`
  const references = random.chance(0.35) ? referencesOf(draft).filter(({ target }) => target === object) : []
  for (const reference of references) reference.rename(name)
  object.metadata.name = name
  return `rename ${title} to ${name}, and update ${references.length} references`
}

const drop: Edit['apply'] = (draft, random) => {
  const object = pickObject(draft, random)
  draft.setCopies(object, 0)
  return `drop ${titleOf(object)}`
}

const dropKept: Edit['apply'] = (draft, random, isUpgrade) => {
  const object = pickObject(draft, random)
  if (isUpgrade) draft.setCopies(object, 0)
  else annotate(object, { 'helm.sh/resource-policy': 'keep' })
  return `install ${titleOf(object)} with the resource policy keep, and then drop it`
}

const duplicate: Edit['apply'] = (draft, random) => {
  const object = random.pick(draft.objects())
  draft.setCopies(object, 2)
  return `define ${titleOf(object)} twice`
}

const misspellReference: Edit['apply'] = (draft, random) => {
  const reference = random.pick(referencesOf(draft))
  if (!reference) return undefined
  const { name } = reference.target.metadata
  const wrong = random.pick([`${name}s`, name.slice(0, -1), name.replace(/-(?=[^-]*$)/, '')])
  reference.rename(wrong)
  return `refer to ${titleOf(reference.target)} as ${wrong} in ${titleOf(reference.user)}`
}

const readNewKey: Edit['apply'] = (draft, random) => {
  const [source, user] = [random.pick(draft.objects('ConfigMap', 'Secret')), random.pick(draft.objects(...workloadKinds, 'Job'))]
  if (!source?.data || !user) return undefined
  const key = random.pick(['missing', 'missing', 'optional', 'added'])
  if (key === 'added') source.data[key] = 'eA=='
  const selector = { name: source.metadata.name, key, optional: key === 'optional' }
  const valueFrom = source.kind === 'Secret' ? { secretKeyRef: selector } : { configMapKeyRef: selector }
  const [container] = podOf(user).containers
  container.env = [...(container.env ?? []), { name: 'EDITED', valueFrom }]
  return `read the ${key} key of ${titleOf(source)} in ${titleOf(user)}`
}

const freeze: Edit['apply'] = (draft, random, isUpgrade) => {
  const object = random.pick(draft.objects('ConfigMap', 'Secret'))
  if (!object) return undefined
  const changes = random.chance(0.5)
  object.immutable = true
  if (changes && isUpgrade) object.data = { ...object.data, edited: 'eA==' }
  return `make ${titleOf(object)} immutable${changes ? ', and then add a key' : ''}`
}

const addPassword: Edit['apply'] = (draft, random) => {
  const isKept = random.chance(0.6)
  const previous = isKept ? 'lookup "v1" "Secret" .Release.Namespace "password"' : 'dict'
  const header = stringify({ apiVersion: 'v1', kind: 'Secret', metadata: { name: 'password' }, immutable: true })
  draft.files['templates/added.yaml'] = `${header}data:\n  password: {{ ${previous} | dig "data" "password" (randAlpha 12 | b64enc) }}\n`
  return `add an immutable Secret with a random password${isKept ? ' that lookup keeps' : ''}`
}

const addCustomResource: Edit['apply'] = (draft, random) => {
  const folder = random.pick(['crds', 'crds', 'templates'])
  const versions = [{ name: 'v1', served: true, storage: true, schema: { openAPIV3Schema: { type: 'object' } } }]
  draft.files[`${folder}/widgets.yaml`] = stringify({
    apiVersion: 'apiextensions.k8s.io/v1',
    kind: 'CustomResourceDefinition',
    metadata: { name: 'widgets.example.com' },
    spec: { group: 'example.com', scope: 'Namespaced', names: { kind: 'Widget', plural: 'widgets' }, versions },
  })
  draft.files['templates/added.yaml'] = stringify({ apiVersion: 'example.com/v1', kind: 'Widget', metadata: { name: 'first' } })
  return `add a custom resource, and its CRD in ${folder}/`
}

export const objectEdits: Edit[] = [
  { apply: rename, weight: 10, inBoth: 0.2 },
  // Only the upgrade drops the object. If neither version had it, the check could not know that nothing outside the chart creates it.
  { apply: drop, weight: 10, inBoth: 0 },
  { apply: dropKept, weight: 2, inBoth: 1 },
  { apply: duplicate, weight: 4, inBoth: 0.5 },
  { apply: misspellReference, weight: 6, inBoth: 0.25 },
  { apply: readNewKey, weight: 6, inBoth: 0.2 },
  { apply: freeze, weight: 4, inBoth: 1 },
  { apply: addPassword, weight: 2, inBoth: 1 },
  { apply: addCustomResource, weight: 3, inBoth: 0.5 },
]
