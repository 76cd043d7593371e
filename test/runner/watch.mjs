/** Implements `npm test -- --watch`: runs a Node program at once, and again whenever an input of the build changes. */
import { spawn, spawnSync } from 'node:child_process'
import { once } from 'node:events'
import { statSync, watch } from 'node:fs'
import { setTimeout as sleep } from 'node:timers/promises'
import { isDeepStrictEqual } from 'node:util'
import { inputFolders, readInputs } from '../build/inputs.mjs'
import { filesIn } from '../build/project.mjs'

/** How long to wait for further file events before looking for changes. Saving a file once can cause several events. */
const quietMs = 50
/** How long interrupted tests may clean up before they are killed. */
const cleanUpMs = 3_000
const isWindows = process.platform === 'win32'

/**
 * Watches each folder on its own. A watch on a file is lost when an editor replaces the file by renaming another, and on Linux Node's
 * `recursive` option watches files. Returns a function that ends the watches.
 */
function watchFolders(onEvent) {
  const paths = ['.', ...inputFolders, ...inputFolders.flatMap(filesIn)]
  const watchers = paths.flatMap((path) => {
    try {
      return statSync(path).isDirectory() ? [watch(path, onEvent).on('error', onEvent)] : []
    } catch (error) {
      if (error.code === 'ENOENT') return []
      throw error
    }
  })
  return () => {
    for (const watcher of watchers) watcher.close()
  }
}

/** Sends a signal to a process group. Returns false if the group has no processes. */
function signalGroup(pid, signal) {
  try {
    return process.kill(-pid, signal)
  } catch {
    return false
  }
}

async function endProcessGroup(pid) {
  const deadline = performance.now() + cleanUpMs
  signalGroup(pid, 'SIGINT')
  while (signalGroup(pid, 0) && performance.now() < deadline) await sleep(20)
  signalGroup(pid, 'SIGKILL')
}

/** Starts the program in its own process group. Returns a function that ends it and its descendants. */
function start(args) {
  const child = spawn(process.execPath, args, { stdio: ['ignore', 'inherit', 'inherit'], detached: !isWindows })
  let ending
  const end = async () => {
    if (!isWindows) await endProcessGroup(child.pid)
    else if (child.exitCode === null) spawnSync('taskkill', ['/pid', String(child.pid), '/t', '/f'])
  }
  const exited = once(child, 'exit').then(() => {
    if (ending) return
    // Processes that the tests left running are ended now, because the group's id may belong to another process later.
    ending = end()
    console.log('Waiting for a change. Press Ctrl-C to stop.')
  })
  return () => {
    ending ??= end()
    return Promise.all([ending, exited])
  }
}

/** Runs Node with `args`, and restarts it after each change. Resolves after SIGINT, SIGTERM or SIGHUP, once the last run has ended. */
export async function watchAndRun(args) {
  let isStopping = false
  let wake, timer, inputs, endRun, endWatches
  const onEvent = () => {
    clearTimeout(timer)
    timer = setTimeout(() => wake(), quietMs)
  }
  for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP'])
    process.on(signal, () => {
      isStopping = true
      wake()
    })
  try {
    while (!isStopping) {
      const woken = new Promise((resolve) => (wake = resolve))
      // Folders may have been added. The new watches start before the inputs are read, so that no change is missed.
      const endPrevious = endWatches
      endWatches = watchFolders(onEvent)
      endPrevious?.()
      const current = readInputs()
      if (!isDeepStrictEqual(current, inputs)) {
        await endRun?.()
        if (isStopping) break
        if (inputs) console.log('\nA file has changed. Running the tests again.')
        inputs = current
        endRun = start(args)
      }
      await woken
    }
  } finally {
    endWatches?.()
    await endRun?.()
  }
}
