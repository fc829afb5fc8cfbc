export interface WebhooksResponse {
  readonly webhooks: readonly WebhookJson[]
  readonly silentMembers: readonly string[]
}
export interface WebhookJson {
  readonly name: string
  readonly from: 'settings' | 'http'
  /** The origin of the webhook's URL. */
  readonly server: string
  readonly template: string
  readonly isSigned: boolean
  readonly events: readonly string[]
  readonly namespaces: readonly string[]
  readonly names: readonly string[]
  readonly remind: string
  readonly waiting: number
  readonly sent: number
  readonly failed: number
  readonly lost: number
  readonly lastSent: string | null
  readonly fault: { readonly at: string; readonly reason: string } | null
  /** The server's last test of the webhook, with its error. The other fields omit tests. */
  readonly lastTest?: { readonly at: string; readonly fault: string | null } | undefined
}

export type WebhookTestResponse = { readonly taken: boolean; readonly fault: string | null }

export type SaveWebhookBody = { name: string; url?: string; secret?: string } & Partial<
  Pick<WebhookJson, 'template' | 'events' | 'namespaces' | 'names' | 'remind'>
>
