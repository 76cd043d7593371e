import { defineSystem, supervisor, worker } from 'troupe/actors'

/** Runs jobs one time slice at a time. Each slice is a message to itself, so you decide what arrives between two slices. */
function cpu({ actor, expose }) {
  let jobs = []
  let holder
  const ran = []
  let urgentWaited = 0
  expose(() => ({ jobs: jobs.map(({ name }) => name), disk: holder?.name ?? 'free', ran, urgentWaited }))
  const isBlocked = (job) => job.needsDisk && holder !== undefined && holder !== job
  const urgency = (job) => job.priority
  return {
    submit(job, name) {
      if (jobs.push({ ...job, name }) === 1) actor('cpu').cast('slice')
    },
    slice() {
      const [job] = jobs.filter((one) => !isBlocked(one)).sort((a, b) => urgency(b) - urgency(a))
      if (job.name !== 'urgent' && jobs.some(({ name }) => name === 'urgent')) urgentWaited++
      ran.push(job.name)
      job.slices--
      if (job.needsDisk) holder = job.slices > 0 ? job : undefined
      jobs = jobs.filter(({ slices }) => slices > 0)
      if (jobs.length > 0) actor('cpu').cast('slice')
    },
  }
}

function client({ actor }, job) {
  actor('cpu').cast('submit', job)
  return {}
}

export default defineSystem({
  title: 'Priority inversion in a queue',
  root: supervisor({
    cpu: worker(cpu),
    urgent: worker(client, { config: { priority: 3, slices: 1, needsDisk: true } }),
    middling: worker(client, { config: { priority: 2, slices: 3, needsDisk: false } }),
    lowly: worker(client, { config: { priority: 1, slices: 2, needsDisk: true } }),
  }),
  faults: {},
  scenario() {},
  invariants: {
    UrgentIsSoon: ({ cpu }) => cpu.urgentWaited <= 1,
  },
  eventually: {
    AllJobsEnd: ({ cpu }) => cpu.ran.length === 6,
  },
})
