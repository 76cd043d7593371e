/** Streams of the control plane, and of simulated pods. */
import t from 'tap'
import { enterOwnNetwork } from '../../../support/own-network.js'
import { testStreams } from './driver.js'

await enterOwnNetwork()
await testStreams(t, { runtime: 'sim' })
