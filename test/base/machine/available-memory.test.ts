import t from 'tap'
import { reclaimableBytes } from '../../../src/base/machine/available-memory.js'

t.test("macOS's inactive and purgeable pages are available", async (t) => {
  const pages = { free: 1, active: 20, inactive: 300, 'wired down': 4_000, purgeable: 50_000, purged: 600_000 }
  const lines = Object.entries(pages).map(([name, count]) => `Pages ${name}:     ${count}.`)
  t.equal(reclaimableBytes(['Mach Virtual Memory Statistics: (page size of 16384 bytes)', ...lines].join('\n')), 50_300 * 16_384)
  t.equal(reclaimableBytes(''), 0, 'vm_stat failed')
})
