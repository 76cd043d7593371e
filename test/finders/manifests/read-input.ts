/** Reads the input of a check as the library does. */
import { library } from '../../../src/finders/manifests/drivers/library-caller.js'
import { readInput as read } from '../../../src/finders/manifests/drivers/manifest-input.js'

export const readInput = (source, options) => read(source, options, library)
