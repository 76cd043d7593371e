/** Request headers that Troupe's own clients use. */

/** With the value 'true', JSON watch events come without managedFields. */
export const omitManagedFieldsHeader = 'troupe-omit-managed-fields'

/** An informer's interest (interest.ts) as JSON. For an actor's list or watch, the server may leave out the objects that it excludes. */
export const interestHeader = 'troupe-interest'
