/** The entry of each actor's thread. It is not bundled, so it shares its modules with the user's `import 'troupe/actors'`. */
import { existsSync, readFileSync, renameSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import type { Context } from '../../../kernel/context.js'
import { runActor } from '../../../kernel/thread/entry.js'
import { type StorageFile, startWorker } from '../behaviour.js'
import { role, workersOf } from '../definition.js'
import { loadSystem, type ThreadConfig } from './load.js'

/** It has to outlive the thread but not the process, so there is no fsync. */
function storageFile(path: string): StorageFile {
  return {
    read: () => (existsSync(path) ? readFileSync(path, 'utf8') : undefined),
    write(json) {
      writeFileSync(`${path}.new`, json)
      renameSync(`${path}.new`, path)
    },
  }
}

async function init(context: Context, { file, storageDirectory }: ThreadConfig) {
  // Hexadecimal, because names that differ only in case are one file on some systems.
  const path = join(storageDirectory, Buffer.from(context.self.name).toString('hex'))
  return startWorker(context, workersOf(await loadSystem(file)), { file: storageFile(path) })
}

void runActor({ role, init }, undefined)
