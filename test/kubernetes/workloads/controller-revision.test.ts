/** Conformance test for ControllerRevisions. */
import t from 'tap'
import { controllerRevisions, daemonSets } from '../../../src/kubernetes/client/resources.js'
import { withWorkload } from '../../support/workload-harness.js'
import { namespace, podsReady, template } from './common.js'

t.test('ControllerRevision, resource lifecycle', async (t) => {
  const labels = { 'daemonset-name': 'ds' }
  const labelSelector = 'daemonset-name=ds'
  await withWorkload({ controllers: ['daemonset-controller'] }, async (workload) => {
    const { client, until } = workload
    const list = async () => (await client.list(controllerRevisions, { labelSelector })).items
    const count = (wanted: number) => until(`there are ${wanted} revisions`, async () => (await list()).length === wanted)
    const set = await client.create(daemonSets, {
      apiVersion: 'apps/v1',
      kind: 'DaemonSet',
      metadata: { name: 'ds', namespace, labels },
      spec: { selector: { matchLabels: labels }, template: template(labels) },
    })
    await podsReady(workload, labelSelector, 2)
    await count(1)
    const [initial] = await list()
    if (!initial) return
    t.match(initial, { revision: 1, metadata: { ownerReferences: [{ kind: 'DaemonSet', uid: set.metadata.uid }] } })
    const patch = { metadata: { labels: { [initial.metadata.name]: 'patched' } } }
    const patched = await client.patch(controllerRevisions, initial.metadata.name, 'strategic', patch, { namespace })
    t.match(patched.metadata.labels, patch.metadata.labels)

    const { ownerReferences = [] } = initial.metadata
    const metadata = { name: 'ds-other', namespace, ownerReferences, labels: { ...labels, 'controller-revision-hash': 'other' } }
    await client.create(controllerRevisions, { ...initial, metadata, revision: 2 })
    await count(2)
    await client.delete(controllerRevisions, initial.metadata.name, { namespace })
    await count(1)
    const current = await client.get(controllerRevisions, 'ds-other', { namespace })
    const updated = { ...current, metadata: { ...current.metadata, labels: { ...current.metadata.labels, [metadata.name]: 'updated' } } }
    t.equal((await client.update(controllerRevisions, updated)).metadata.labels?.[metadata.name], 'updated')

    await client.patch(daemonSets, 'ds', 'strategic', { spec: { template: { spec: { terminationGracePeriodSeconds: 1 } } } }, { namespace })
    await count(2)
    await client.deleteCollection(controllerRevisions, { namespace, labelSelector: `${metadata.name}=updated` })
    await count(1)
    t.equal((await list())[0]?.revision, 3)
  })
})
