/** The transitions of a Job's status that the API server accepts and refuses. */
import t from 'tap'
import { kubernetesVersions } from '../../../../src/base/kubernetes-version.js'
import { validateJobStatusUpdate } from '../../../../src/kubernetes/api/validation/batch/job-status.js'

const [early, late] = ['2026-01-01T00:00:00Z', '2026-01-01T00:01:00Z']
const are = (status, ...types) => types.map((type) => ({ type, status }))
const complete = { conditions: are('True', 'SuccessCriteriaMet', 'Complete'), completionTime: late }
const indexed = { completionMode: 'Indexed', completions: 2, parallelism: 2 }

/** Title, spec, old status, new status, and the fields that are refused. */
const cases = [
  [
    'a resuming Job gets a new startTime',
    {},
    { startTime: early, conditions: are('True', 'Suspended') },
    { startTime: late, conditions: are('False', 'Suspended') },
    [],
  ],
  ['a running Job keeps its startTime', {}, { startTime: early }, { startTime: late }, ['startTime']],
  ['an elastic Job loses succeeded indexes', indexed, { succeeded: 3 }, { succeeded: 2 }, []],
  ['another Indexed Job does not', { ...indexed, parallelism: 1 }, { succeeded: 3 }, { succeeded: 2 }, ['succeeded']],
  ['failures are never lost', indexed, { failed: 3 }, { failed: 2 }, ['failed']],
  ['a suspended Job without completions need not start', { suspend: true, completions: 0 }, {}, complete, []],
  ['any other must', { suspend: true, completions: 1 }, {}, complete, ['startTime']],
  [
    'completed indexes that a scale-down made invalid do not block other changes',
    { ...indexed, backoffLimitPerIndex: 0 },
    { completedIndexes: '5', failedIndexes: '' },
    { completedIndexes: '5', failedIndexes: '0' },
    [],
  ],
  [
    'a finished Job keeps the conditions that its completionTime needs',
    {},
    { ...complete, startTime: early },
    { startTime: early, completionTime: late },
    ['completionTime', 'conditions', 'conditions'],
  ],
]

for (const kubernetesVersion of kubernetesVersions)
  for (const [title, spec, before, after, refused] of cases) {
    const job = (status) => ({ metadata: { name: 'work' }, spec, status })
    const errors = validateJobStatusUpdate(job(after), job(before), undefined, { kubernetesVersion })
    t.strictSame(
      errors.map(({ field }) => field.replace('status.', '')),
      refused,
      `${kubernetesVersion}: ${title}`,
    )
  }
