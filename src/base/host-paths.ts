/** Paths of Unix or Windows in configuration files, for code that cannot import node:path. */

export const isAbsolutePath = (path: string): boolean => /^(\/|\\\\|[A-Za-z]:[\\/])/.test(path)

/** Resolves a path that `file` contains against that file's folder. */
export const besideFile = (file: string, path: string): string => (isAbsolutePath(path) ? path : file.replace(/[^\\/]*$/, '') + path)
