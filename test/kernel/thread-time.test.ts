/** Distinguishing a hung thread from one that is starved of CPU. */
import t from 'tap'
import { chargedMs, ownThreadId, readThreadTime, type ThreadTime } from '../../src/kernel/thread/thread-time.js'

const zero: ThreadTime = { ranMs: 0, queuedMs: 0, sleeps: false }
const stretch = { ms: 100, before: zero, after: zero, load: 10, starved: false }

t.test('time on a core counts in full, whatever the load', async (t) => {
  t.equal(chargedMs({ ...stretch, after: { ...zero, ranMs: 100 } }), 100)
  t.equal(chargedMs({ ...stretch, after: { ...zero, ranMs: 100 }, starved: true }), 100)
})

t.test('time waiting for a core does not count', async (t) => {
  t.equal(chargedMs({ ...stretch, after: { ranMs: 20, queuedMs: 80, sleeps: false } }), 20)
  t.equal(chargedMs(stretch), 0, 'a wait in progress does not count')
  t.equal(chargedMs({ ...stretch, after: { ranMs: 20, queuedMs: 80, sleeps: true } }), 20)
})

t.test('other waiting is divided by the load, as is all time without statistics', async (t) => {
  t.equal(chargedMs({ ...stretch, after: { ...zero, sleeps: true } }), 10)
  t.equal(chargedMs({ ...stretch, before: undefined }), 10)
  t.equal(chargedMs({ ...stretch, before: undefined, after: undefined, load: 1 }), 100)
  t.equal(chargedMs({ ...stretch, before: undefined, starved: true }), 0)
})

t.test('thread statistics are read from /proc', { skip: process.platform !== 'linux' && 'only Linux does' }, async (t) => {
  const own = ownThreadId()
  const before = readThreadTime(own)
  t.match(before, { ranMs: Number, queuedMs: Number, sleeps: false })
  let now = before
  while (now && now.ranMs < (before?.ranMs ?? 0) + 20) now = readThreadTime(own)
  t.ok(now, 'CPU time advances while the thread runs')
  t.equal(readThreadTime(0), undefined)
  t.equal(readThreadTime(2 ** 31 - 1), undefined, 'a thread that does not exist has no statistics')
})
