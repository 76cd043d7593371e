import { readFileSync } from 'node:fs'

/** Reads the encoded bootstrap objects from the file that the build creates. */
export const readTemplates = (file: URL): [given: string, template: string][] => JSON.parse(readFileSync(file, 'utf8'))
