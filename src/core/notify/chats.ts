import type { WebhookConfig, TemplateName } from './webhook.ts'

/**
 * URL patterns of chat services' bot webhooks, each with the payload template that it requires. The
 * services' workflow-trigger URLs are not listed, because they accept any JSON.
 */
const CHAT_URLS: readonly (readonly [RegExp, TemplateName])[] = [
  [/^hooks\.slack(-gov)?\.com\/services\//, 'slack'],
  [/^oapi\.dingtalk\.(com|io)\/robot\/send/, 'dingtalk'],
  [/^open\.(feishu\.cn|larksuite\.com)\/open-apis\/bot\/v2\/hook\//, 'feishu'],
  [/^qyapi\.weixin\.qq\.com\/cgi-bin\/webhook\/send/, 'wecom'],
]

/**
 * Returns the payload template that a chat service's webhook URL requires, such as `slack`. Returns
 * undefined for other URLs.
 */
export function requiredTemplate(url: string): TemplateName | undefined {
  const { hostname = '', pathname = '' } = URL.parse(url) ?? {}
  return CHAT_URLS.find(([pattern]) => pattern.test(hostname + pathname))?.[1]
}

/**
 * Returns a warning if a webhook's payload template is wrong for the chat service at its URL. The
 * warning never quotes the URL.
 */
export function templateWarning({
  url,
  template,
}: Pick<WebhookConfig, 'url' | 'template'>): string | undefined {
  const required = requiredTemplate(url)
  if (required === undefined || required === template) return undefined
  return (
    `template "${template}" does not match the chat service at this URL; ` +
    `set template = "${required}"`
  )
}
