import type { EventNotification } from './notification.ts'

/** Returns the URL of the console page for a notification's subject. `base` ends with a slash. */
export function consoleLink(base: string, notification: EventNotification): string {
  const { event, namespace, group, name } = notification
  if (namespace === '') return `${base}#/cluster`
  const page = event.startsWith('config_') ? 'configs' : 'services'
  const query = namespace === 'public' ? '' : `?namespace=${encode(namespace)}`
  return `${base}#/${page}/${encode(group)}/${encode(name)}${query}`
}

function encode(text: string): string {
  return encodeURIComponent(text.toWellFormed())
}
