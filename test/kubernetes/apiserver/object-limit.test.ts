/** `npm run bench -- quota` reaches the limit on a real cluster. */
import t from 'tap'
import { createCommitter } from '../../../src/kubernetes/apiserver/resource/commit.js'
import { ignoreNoSpace } from '../../../src/kubernetes/apiserver/resource/no-space.js'

const store = { txn: async () => ({ succeeded: true, revision: 9 }) }
const resourceCache = { storage: 'namespaces', get: () => undefined }
const create = { key: '/registry/namespaces/a', expected: 0, value: new Uint8Array(1), compare: [], operations: [], resourceCache }
const commit = (size: number, write) => createCommitter({ store, watchCache: { size } }).commit(write)

t.test('at the object limit only creates are refused', async (t) => {
  t.has(await commit(499_999, create), { type: 'done' })
  await t.rejects(commit(500_000, create), /reached its limit of 500000 objects/)
  t.has(await commit(500_000, { ...create, expected: 3 }), { type: 'done' }, 'update')
  t.has(await commit(500_000, { ...create, expected: 3, value: undefined }), { type: 'done' }, 'delete')
  t.equal(await commit(500_000, create).catch(ignoreNoSpace), undefined, 'a starting server tolerates the refusal')
})
