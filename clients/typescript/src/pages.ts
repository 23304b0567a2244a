// Lists that the node returns page by page.

export interface Page<Item> {
  items: Item[];
  /** The cursor of the next page, or null after the last one. */
  next: string | null;
}

/** A list. `for await` yields all its items, and requests each page when it is needed. */
export class Pages<Item> implements AsyncIterable<Item> {
  readonly #load: (cursor?: string) => Promise<Page<Item>>;

  constructor(load: (cursor?: string) => Promise<Page<Item>>) {
    this.#load = load;
  }

  /** Requests one page: the first, or the one at the `next` of an earlier page. */
  page(cursor?: string | null): Promise<Page<Item>> {
    return this.#load(cursor ?? undefined);
  }

  async *[Symbol.asyncIterator](): AsyncGenerator<Item, void, undefined> {
    let cursor: string | null = null;
    do {
      const page: Page<Item> = await this.page(cursor);
      yield* page.items;
      cursor = page.next;
    } while (cursor !== null);
  }
}
