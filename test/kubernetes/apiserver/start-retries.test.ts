/** A starting API server waits for a store that is unavailable, and fails on any other error. */
import t from 'tap'
import { internalError, serverTimeout, timeout } from '../../../src/kubernetes/api/meta/status.js'
import { untilStoreResponds } from '../../../src/kubernetes/apiserver/bootstrap/bootstrap.js'

function startAfter(error: Error): Promise<void> {
  const errors = [error]
  const clock = { after: (_ms: number, run: () => void) => ({ cancel: clearImmediate.bind(null, setImmediate(run)) }) }
  return untilStoreResponds({ context: { clock, log: { warn() {} } } } as never, async () => {
    if (errors.length > 0) throw errors.pop()
  })
}

await t.resolves(startAfter(timeout('no response', 0)), 'the outcome of a write is unknown')
await t.resolves(startAfter(serverTimeout({ group: '', resource: 'endpoints' }, 'update', 1)), 'a write did not reach the store')
await t.rejects(startAfter(internalError('broken')), /broken/)
