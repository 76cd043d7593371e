import t from 'tap'
import { decide, outOfScope, unmeasured } from '../../src/base/obligations.js'
import { troupeVersion } from '../../src/base/version.js'

const reads = (measured, more = {}) => ({ measured, met: 'reads', unmet: 'no reads', ...more })

t.test('only a measurement meets an obligation', async (t) => {
  t.strictSame(decide([], [reads(1)]), { outcome: 'passed', reasons: [], checked: ['reads'], notChecked: [], troupeVersion })
  t.equal(decide([], [reads(3, { needed: 3 })]).outcome, 'passed')
  for (const open of [reads(0), reads(2, { needed: 3 }), reads(0, { needed: 0 }), reads(Number.NaN), reads(-1), reads(undefined)])
    t.strictSame(decide([], [open]), {
      outcome: 'inconclusive',
      reasons: ['no reads'],
      checked: [],
      notChecked: ['no reads'],
      troupeVersion,
    })
})

t.test('an optional obligation is listed after those that prevent a pass', async (t) => {
  t.hasStrict(decide([], [outOfScope('disks'), reads(1)]), { outcome: 'passed', notChecked: ['disks'] })
  t.strictSame(decide([], [outOfScope('disks'), reads(1), unmeasured('clocks'), unmeasured('clocks')]), {
    outcome: 'inconclusive',
    reasons: ['clocks'],
    checked: ['reads'],
    notChecked: ['clocks', 'disks'],
    troupeVersion,
  })
})

t.test('a run that measured nothing does not pass', async (t) => {
  for (const obligations of [[], [outOfScope('disks')]])
    t.hasStrict(decide([], obligations), { outcome: 'inconclusive', reasons: ['nothing was measured'] })
})

t.test('a failure outranks missing evidence', async (t) => {
  t.strictSame(decide(['lost'], [reads(0)]), { outcome: 'failed', reasons: ['lost'], checked: [], notChecked: ['no reads'], troupeVersion })
})
