/** The first import of an entry point. It throws a clear error in the environments in which the other modules would fail to load. */
import { browserError, bundledError, packageFile } from './environment.js'

if (typeof TextEncoder === 'undefined') throw browserError()
if (!packageFile()) throw bundledError()
