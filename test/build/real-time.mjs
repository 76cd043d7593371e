/** Redirects timers and clocks to src/kernel/thread/real-time.ts, so that a user's fake timers do not stop a cluster. */
import { existing, outputOf, specifierOf } from './project.mjs'

/** Globals that fake timers replace, and their counterparts in real-time.ts. */
export const realTimeSource = existing('src/kernel/thread/real-time.ts')
const timerNames = ['setTimeout', 'clearTimeout', 'setInterval', 'clearInterval', 'setImmediate', 'clearImmediate', 'queueMicrotask']
export const realTimeGlobals = {
  ...Object.fromEntries([...timerNames, 'performance'].map((name) => [name, `__realTime.${name}`])),
  'Date.now': '__realTime.now',
  'process.nextTick': '__realTime.nextTick',
}

/** esbuild's options for a CommonJS bundle of other packages in `dir`. */
export const withRealTime = (dir) => ({
  format: 'cjs',
  define: realTimeGlobals,
  banner: { js: `"use strict"; const __realTime = require("${specifierOf(dir, outputOf(realTimeSource))}").realTime;` },
})
