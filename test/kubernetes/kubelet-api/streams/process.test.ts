/** Streams of pods on the process runtime. */
import t from 'tap'
import { enterOwnNetwork } from '../../../support/own-network.js'
import { testStreams } from './driver.js'

await enterOwnNetwork()
await testStreams(t, { runtime: 'process' })
