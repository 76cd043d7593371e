/** An entry point's first import. It throws where the other modules would fail to load. */
import { browserError, bundledError, packageFile } from './environment.js'

if (typeof TextEncoder === 'undefined') throw browserError()
if (!packageFile()) throw bundledError()
