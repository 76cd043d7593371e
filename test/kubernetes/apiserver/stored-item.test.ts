/** StoredItem, the decoded form of one stored object. */
import t from 'tap'
import { StoredItem } from '../../../src/kubernetes/apiserver/watch-cache/stored-item.js'

const itemOf = (metadata: object, rest: object = {}) => {
  const text = JSON.stringify({ kind: 'Event', apiVersion: 'v1', metadata, ...rest })
  return new StoredItem({ key: '/registry/events/a/b', namespace: 'a', name: 'b' }, 7, text, { schema: undefined, freeze: true })
}

t.test('resourceVersion is inserted at upstream’s position in metadata, and nowhere else', async (t) => {
  const { metadata } = itemOf({ name: 'b', uid: 'u', generation: 1 }, { involvedObject: { uid: 'other' } }).object
  t.same(Object.entries(metadata), [
    ['name', 'b'],
    ['uid', 'u'],
    ['resourceVersion', '7'],
    ['generation', 1],
  ])
  t.same(itemOf({ name: 'b' }, { involvedObject: { uid: 'other' } }).object, {
    kind: 'Event',
    apiVersion: 'v1',
    metadata: { resourceVersion: '7', name: 'b' },
    involvedObject: { uid: 'other' },
  })
  t.equal(itemOf({}).object.metadata.resourceVersion, '7')
})

t.test('metadataJson() extracts the metadata even if it contains braces, quotes and backslashes', async (t) => {
  const metadata = { name: 'b', uid: 'u', annotations: { braces: '}{"\\', 'a"b': '\\"}', end: '\\\\' }, labels: {} }
  const item = itemOf(metadata, { spec: { a: '}' } })
  t.same(JSON.parse(item.metadataJson()), { ...metadata, resourceVersion: '7' })
})
