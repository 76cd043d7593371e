/** Streams of pods on the oci runtime. */
import t from 'tap'
import { enterHostNetwork, marker } from '../../../support/hosts.js'
import { imageArchive } from '../../../support/images.js'
import { missingForOci } from '../../../support/oci.js'
import { troupe } from '../../../support/troupe.js'
import { testStreams } from './driver.js'

await enterHostNetwork(missingForOci())
const env = { XDG_DATA_HOME: process.env[marker], XDG_CACHE_HOME: process.env[marker], TROUPE_REGISTRY_MIRRORS: '*=off' }
t.match(await troupe(['image', 'import', await imageArchive('node')], env), { code: 0 })
// The connection to a pod passes a unix socket, which cannot carry a reset.
await testStreams(t, { runtime: 'oci', env }, (_, ending) => (ending === 'server resets' ? 'any' : undefined))
