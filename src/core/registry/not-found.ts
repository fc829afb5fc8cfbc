import { CairnError } from '../../kernel/errors.ts'

export function serviceNotFound(): CairnError {
  return new CairnError('not_found', 'the service does not exist', { reason: 'no_service' })
}

export function namespaceNotFound(id: string): CairnError {
  const message = `namespace ${id} does not exist`
  return new CairnError('not_found', message, { reason: 'no_namespace', values: [id] })
}
