/**
 * Validates file paths in volumes and images, which must be relative and must not escape with '..' (validateLocalDescendingPath and related
 * functions).
 */
import { type FieldError, type FieldPath, invalid } from './field-path.js'

export const isAbsolute = (path: string): boolean => path.startsWith('/')

export const validateNoBacksteps = (path: string, at: FieldPath): FieldError[] =>
  path.split('/').includes('..') ? [invalid(at, path, "must not contain '..'")] : []

export const validateLocalPath = (path: string, at: FieldPath): FieldError[] => [
  ...(isAbsolute(path) ? [invalid(at, path, 'must be a relative path')] : []),
  ...validateNoBacksteps(path, at),
]

/** Also rejects names starting with '..', which the kubelet's atomic writer reserves. */
export const validateUnreservedPath = (path: string, at: FieldPath): FieldError[] => [
  ...validateLocalPath(path, at),
  ...(path.startsWith('..') && !path.startsWith('../') ? [invalid(at, path, "must not start with '..'")] : []),
]

/** Go's path.Clean. */
export function cleanPath(path: string): string {
  const parts: string[] = []
  for (const part of path.split('/')) {
    if (part === '' || part === '.') continue
    if (part === '..' && parts.length > 0 && parts[parts.length - 1] !== '..') parts.pop()
    else if (part !== '..' || !isAbsolute(path)) parts.push(part)
  }
  return isAbsolute(path) ? `/${parts.join('/')}` : parts.join('/') || '.'
}
