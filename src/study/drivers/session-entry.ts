/** The entry of a session's worker thread. */
import { on, setMaxListeners } from 'node:events'
import { parentPort } from 'node:worker_threads'
import { defined } from '../../base/assert.js'
import { codeOf, toWire } from '../../base/errors.js'
import { nextTurn } from '../../base/platform/event-loop.js'
import type { StudyReply } from '../protocol.js'
import { catalogOf, createStudySession } from '../session.js'
import { ignoreAbandonedCalls } from './abandoned-calls.js'
import { loadLesson, readLessons } from './lesson-files.js'

// An actor's stop signal has many listeners, and here all actors are in one thread.
setMaxListeners(0)
ignoreAbandonedCalls()
const port = defined(parentPort ?? undefined, 'a session runs in a worker thread')
const reply = (message: StudyReply) => port.postMessage(message)
const perform = createStudySession(nextTurn, loadLesson)

reply({ catalogue: catalogOf(readLessons()) })
for await (const [command] of on(port, 'message')) {
  try {
    reply({ position: await perform(command) })
  } catch (error) {
    if (codeOf(error) === undefined) throw error
    reply({ error: toWire(error) })
  }
}
