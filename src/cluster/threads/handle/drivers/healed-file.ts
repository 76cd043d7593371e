/** The record of healed chaos objects in the data directory, with one id on each line. */
import { existsSync, readFileSync } from 'node:fs'
import { appendFile } from 'node:fs/promises'
import type { HealedRecord } from '../../../../faults/resources/healed.js'

export function openHealedFile(directory: string): HealedRecord {
  const path = `${directory}/chaos-healed`
  const known = new Set(existsSync(path) ? readFileSync(path, 'utf8').split('\n') : [])
  const unsaved = new Set<string>()
  return {
    has: (id) => known.has(id) || unsaved.has(id),
    async add(ids) {
      for (const id of ids) if (!known.has(id)) unsaved.add(id)
      const batch = [...unsaved]
      // The leading line break ends a line that a crash cut short.
      if (batch.length > 0) await appendFile(path, `\n${batch.join('\n')}`, { flush: true, mode: 0o600 })
      for (const id of batch) {
        known.add(id)
        unsaved.delete(id)
      }
    },
  }
}
