/** Edits that add hooks, change them, or turn them into ordinary objects. */
import { stringify } from 'yaml'
import type { Random } from '../../../../src/base/random.js'
import type { Draft, Manifest } from '../draft.js'
import { annotate, type Edit, pickObject, titleOf } from './edit.js'

const events = [
  'pre-install',
  'pre-upgrade',
  'post-install',
  'post-upgrade',
  'pre-install,pre-upgrade',
  'pre-install,pre-upgrade',
  'post-install,post-upgrade',
]
const policies = [undefined, 'before-hook-creation', 'hook-succeeded', 'hook-failed', 'before-hook-creation,hook-succeeded']

const hooksOf = (draft: Draft) => draft.objects().filter(({ metadata }) => metadata.annotations?.['helm.sh/hook'])

function setHook(object: Manifest, event?: string, weight?: string, policy?: string): void {
  annotate(object, { 'helm.sh/hook': event, 'helm.sh/hook-weight': weight, 'helm.sh/hook-delete-policy': policy })
  // With a time to live, the outcome would depend on the time between the installation and the upgrade.
  if (object.kind === 'Job') object.spec.ttlSecondsAfterFinished = undefined
}

function makeHook(object: Manifest, random: Random, event = random.pick(events)): string {
  const [weight, policy] = [random.pick(['-10', '0', '10']), random.pick(policies)]
  setHook(object, event, weight, policy)
  return `a ${event} hook with weight ${weight} and deletion policy ${policy ?? 'unset'}`
}

const hookObject: Edit['apply'] = (draft, random) => {
  const object = pickObject(draft, random)
  return `make ${titleOf(object)} ${makeHook(object, random)}`
}

const changeHook: Edit['apply'] = (draft, random) => {
  const hook = random.pick(hooksOf(draft))
  return hook && `make the hook ${titleOf(hook)} ${makeHook(hook, random, hook.metadata.annotations['helm.sh/hook'])}`
}

const unhook: Edit['apply'] = (draft, random) => {
  const hook = random.pick(hooksOf(draft))
  if (!hook) return undefined
  setHook(hook)
  return `make the hook ${titleOf(hook)} an ordinary object`
}

const addJob: Edit['apply'] = (draft, random, isUpgrade) => {
  const needed = random.pick(draft.objects('ServiceAccount', 'ConfigMap', 'Secret'))
  if (!needed) return undefined
  const { name } = needed.metadata
  const use = {
    ServiceAccount: { serviceAccountName: name },
    ConfigMap: { volumes: [{ name: 'input', configMap: { name } }] },
    Secret: { volumes: [{ name: 'input', secret: { secretName: name } }] },
  }[needed.kind]
  const volumeMounts = use.volumes && [{ name: 'input', mountPath: '/input' }]
  const containers = [{ name: 'migrate', image: `example.com/migrate:${isUpgrade ? 2 : 1}`, volumeMounts }]
  const metadata = { name: random.chance(0.3) ? 'migrate-{{ .Release.Revision }}' : 'migrate' }
  const job = {
    apiVersion: 'batch/v1',
    kind: 'Job',
    metadata,
    spec: { template: { spec: { restartPolicy: 'Never', containers, ...use } } },
  }
  const role = random.chance(0.75) ? makeHook(job, random) : 'an ordinary object'
  draft.files['templates/added.yaml'] = stringify(job)
  return `add ${titleOf(job)}, which needs ${titleOf(needed)}, as ${role}`
}

export const hookEdits: Edit[] = [
  { apply: hookObject, weight: 12, inBoth: 0.5 },
  { apply: changeHook, weight: 14, inBoth: 0.5 },
  { apply: unhook, weight: 8, inBoth: 0.4 },
  { apply: addJob, weight: 9, inBoth: 0.7 },
]
