// The design that most people try first: each node has one number for the post. A like adds 1, the node sends its number
// to its peers, and the newest number wins. It gets the requests and the faults of the Likewise nodes, and knows no story.
//
// A number doesn't say who is in it, so a retry counts again, and after a split one side overwrites the other. One
// number for each node (a PN-counter) would survive the split, but not the retry.

/** Milliseconds until a message arrives, and until a healed link is open: the averages of lab/src/cluster.rs. */
const LATENCY = 45;
const CONNECT_TIME = 40;

/** Plain counters on so many nodes, all connected and at `initial`. The actions are those of the WebAssembly module. */
export function plainCounter(nodes, initial) {
  const all = Array.from({ length: nodes }, (_, node) => node);
  /** The number of each node, with the time and the node of its last write. It survives a crash. */
  const copies = all.map(() => ({ value: initial, at: -1, writer: 0 }));
  const [cuts, killed] = [new Set(), new Set()];
  /** Messages under way, by arrival. @type {{ arrives: number, from: number, to: number, copy: typeof copies[0] }[]} */
  let messages = [];
  let now = 0;

  const link = (a, b) => `${Math.min(a, b)}-${Math.max(a, b)}`;
  const isOpen = (a, b) => a !== b && !cuts.has(link(a, b)) && !killed.has(a) && !killed.has(b);

  function send(from, to, wait = 0) {
    if (!isOpen(from, to)) return;
    messages.push({ arrives: now + wait + LATENCY, from, to, copy: copies[from] });
    messages.sort((a, b) => a.arrives - b.arrives);
  }

  function store(node, copy) {
    copies[node] = copy;
    for (const peer of all) send(node, peer);
  }

  function add(node, amount) {
    if (killed.has(node)) return;
    const { value, at } = copies[node];
    // Two writes of a node at the same time must keep their order.
    store(node, { value: value + amount, at: Math.max(now, at + 0.001), writer: node });
  }

  function connect(a, b) {
    send(a, b, CONNECT_TIME);
    send(b, a, CONNECT_TIME);
  }

  function loseMessages() {
    messages = messages.filter(({ from, to }) => isOpen(from, to));
  }

  return {
    like: (node) => add(node, 1),
    unlike: (node) => add(node, -1),

    cut(a, b) {
      cuts.add(link(a, b));
      loseMessages();
    },

    heal(a, b) {
      if (cuts.delete(link(a, b))) connect(a, b);
    },

    kill(node) {
      killed.add(node);
      loseMessages();
    },

    restart(node) {
      if (killed.delete(node)) for (const peer of all) connect(node, peer);
    },

    advance(time) {
      const end = now + time;
      while (messages.length && messages[0].arrives <= end) {
        const [{ arrives, to, copy }] = messages.splice(0, 1);
        now = arrives;
        if ((copy.at - copies[to].at || copy.writer - copies[to].writer) > 0) store(to, copy);
      }
      now = end;
    },

    /** The number of each node, or null while the node is killed. */
    values: () => copies.map(({ value }, node) => (killed.has(node) ? null : value)),
    isQuiet: () => messages.length === 0,
  };
}
