import { defineTexts, plural } from '../../i18n.ts'

export const backupTexts = defineTexts(
  {
    title: 'Backup',
    everyDay: (time: string) => `daily at ${time} on this server`,
    now: 'Current data',
    download: 'Download',
    location: (count: number, directory: string) =>
      `${plural(count, 'backup', 'backups')} stored in ${directory}.`,
    none: 'To enable daily backups, set backup.time = "03:17" in the settings file.',
  },
  {
    title: '备份',
    everyDay: (time) => `本节点每天 ${time} 自动备份`,
    now: '当前数据',
    download: '下载',
    location: (count, directory) => `${directory} 中保留了 ${count} 个备份。`,
    none: '如需每天自动备份，请在设置文件中添加 backup.time = "03:17"。',
  },
)
