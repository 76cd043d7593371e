/** A write whose response was lost may still be applied after the API server has looked for it and tried again. */
import t from 'tap'
import { createCommitter, noCompanions } from '../../src/apiserver/resource/commit.js'
import { CodedError } from '../../src/base/errors.js'

/** `applied` is the value that reaches the store just before the second attempt. */
function commitAfterLoss(applied, respond) {
  const events = []
  let attempts = 0
  async function txn() {
    if (attempts++ === 0) throw new CodedError('DeadlineExceeded', 'no response')
    if (applied) events.push({ type: 'MODIFIED', item: { text: applied }, revision: 8 })
    return respond()
  }
  const { commit } = createCommitter({
    store: { txn, readRevision: async () => 8 },
    watchCache: { revision: 7, reached: async () => true },
  })
  const resource = { group: '', resource: 'configmaps' }
  return commit({ ...noCompanions, resource, resourceCache: { eventsOf: () => events }, key: 'k', expected: 7, value: Buffer.from('mine') })
}
const failsAt = (modRevision) => () => ({ succeeded: false, results: [{ type: 'range', items: [{ modRevision }] }] })

t.test('a retry does not conflict with its own first attempt', async (t) => {
  t.same(await commitAfterLoss('mine', failsAt(8)), { type: 'done', revision: 8 })
  t.match(await commitAfterLoss('theirs', failsAt(8)), { type: 'conflict' })
})

t.test('a refused retry leaves the outcome unknown', async (t) => {
  for (const respond of [failsAt(7), () => Promise.reject(new CodedError('NoLeader', 'no leader'))])
    await t.rejects(commitAfterLoss(undefined, respond), { status: { code: 504 } })
})
