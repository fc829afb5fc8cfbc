/** Shows the labels of a row. `false` stands for a label that does not apply. */
export function Tags({ tags }: { tags: readonly (string | false)[] }) {
  return (
    <span class="tags">
      {tags
        .filter((tag) => tag !== false)
        .map((tag) => (
          <span key={tag} class="tag long">
            {tag}
          </span>
        ))}
    </span>
  )
}
