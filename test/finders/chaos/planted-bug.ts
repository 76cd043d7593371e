/** Preloaded into `troupe`, it adds the fields in the variable PLANTED to each run that the command sends to a job thread. */
import { isMainThread } from 'node:worker_threads'
import { Piscina } from 'piscina'

const { run } = Piscina.prototype
if (isMainThread)
  Piscina.prototype.run = function (params, options) {
    return run.call(this, options.name === 'simulate' ? { ...params, ...JSON.parse(process.env.PLANTED) } : params, options)
  }
