import type { SiteRiskJson } from '../../api/services.ts'
import { defineTexts } from '../i18n.ts'

export const siteTexts = defineTexts(
  {
    title: 'A site would be affected',
    site_unserved: (site: string, name: string) =>
      `Clients in ${site} would get no healthy instance for ${name}.`,
    site_on_canary: (site: string, name: string) =>
      `Clients in ${site} would get only the canary for ${name}.`,
  },
  {
    title: '有机房将受到影响',
    site_unserved: (site, name) => `${site} 的客户端将解析不到 ${name} 的健康实例。`,
    site_on_canary: (site, name) => `${site} 的客户端将只能解析到 ${name} 的灰度版本。`,
  },
)

/** Returns a sentence for each site that a change would harm, or '' if there is none. */
export function describeSiteRisks(risks: readonly SiteRiskJson[] = []): string {
  const sentences = risks.map(({ name, site, reason }) => siteTexts()[reason](site, name))
  return [...new Set(sentences)].join(' ')
}
