/** The worker script for an actor whose entry is a bundle. The first argument is the bundle's path. */
import { runBundle } from './bundle.js'

runBundle(process.argv[2] ?? '')
