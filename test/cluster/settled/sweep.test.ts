/**
 * Audits settled() on one generated sequence from each family in test/oracle/controllers. TROUPE_SEED and TROUPE_RUNS choose other
 * sequences, and TAP_GREP selects one of them by name.
 */
import t from 'tap'
import { families } from '../../oracle/controllers/families/index.js'
import { namesOf } from '../../oracle/controllers/sequences.js'
import { auditSequence } from './sequence.js'

t.setTimeout(0)
for (const name of namesOf(process.env.TROUPE_SEED ?? '1', Number(process.env.TROUPE_RUNS ?? Object.keys(families).length)))
  t.test(name, { timeout: 600_000 }, async (t) => {
    const { findings, checked } = await auditSequence(name)
    t.same(findings, [], `${checked.results} results held for ${Math.round(checked.ms / 1000)} s`)
  })
