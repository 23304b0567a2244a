// Stories from a seed, and the properties that each of them must have.

import { equal, ok } from "node:assert/strict";

import type { Fault } from "./gate.js";
import type { Call, Ending, Step, Story } from "./story.js";

/** A browser opens six connections to a gate, and each call can keep one of them. */
const CALLS_MAX = 5;
const FAULTS: (Fault | undefined)[] = [undefined, undefined, "delay", "delay", "cancel", "give-up", "late-answer", "lose-answer"];

export interface RandomStory extends Story {
  check(ending: Ending): void;
}

type Pick = <Item>(items: Item[]) => Item;

/** The generator Mulberry32. */
export function picker(seed: number): Pick {
  let state = seed;
  return (items) => {
    state = (state + 0x6d2b79f5) | 0;
    let bits = Math.imul(state ^ (state >>> 15), state | 1);
    bits ^= bits + Math.imul(bits ^ (bits >>> 7), bits | 61);
    return items[((bits ^ (bits >>> 14)) >>> 0) % items.length];
  };
}

/** `hasGroups` says whether the client can unlike a whole group. */
export function randomStory(seed: number, hasGroups: boolean): RandomStory {
  const pick = picker(seed);
  const kinds = pick([["like"], ["vote:up", "vote:down"], ["vote:up", "vote:down"]]);
  const whole = kinds[0] === "like" ? "like" : "vote:";
  const dice: Dice = {
    pick,
    read: { read: whole },
    call() {
      const call = pick(["like", "unlike"] as const);
      return { call, kind: pick(call === "unlike" && hasGroups ? [...kinds, whole] : kinds) };
    },
    elsewhere: () => ({ elsewhere: pick(["like", "like", "unlike"] as const), kind: pick(kinds) }),
    clear: { elsewhere: "clear", kind: whole },
  };
  const { steps, check } = pick([lastCallStands, lastCallStands, lastCallStands, retryUndoesNothing])(dice);
  return { name: `seed ${seed}: ${JSON.stringify(steps)}`, steps, check };
}

/** The random steps of one story. */
interface Dice {
  pick: Pick;
  call(): Call;
  elsewhere(): Step;
  read: Step;
  clear: Step;
}

/** What has happened to the like before the client's first step. */
function past({ pick, elsewhere, clear }: Dice): Step[] {
  return Array.from({ length: pick([0, 0, 1, 2, 4]) }, () => pick([elsewhere(), elsewhere(), elsewhere(), clear]));
}

/** If the last call reports that its wish was met, the wish stands. It must report that unless its own requests fail. */
function lastCallStands(dice: Dice) {
  const { pick } = dice;
  const steps = [...past(dice), ...pick([[], [dice.read]])];
  const calls: number[] = [];
  for (let left = pick([2, 3, 4, CALLS_MAX]); left > 0; left--) {
    if (pick([false, false, false, true])) steps.push(pick([dice.elsewhere(), dice.elsewhere(), dice.clear]));
    if (calls.length && pick([false, false, true])) steps.push({ release: pick(calls) });
    calls.push(steps.length);
    const fault = pick(left === 1 ? [undefined, pick(FAULTS)] : FAULTS);
    steps.push({ ...dice.call(), fault, after: pick([0, 0, 0, 1]) });
  }
  // The writes that are still held back arrive in any order.
  steps.push(...calls.map(() => ({ release: pick(calls) })));
  const last = calls[calls.length - 1];
  const { call, kind, fault } = steps[last] as Call;
  const check = ({ results, choice }: Ending) => {
    const result = results.get(last);
    const isMet = typeof result === "object" && result.liked === (call === "like");
    const mayFail = result === "unreported" || fault === "cancel" || fault === "give-up" || fault === "lose-answer";
    ok(isMet || mayFail, `the last call has returned ${JSON.stringify(result)}`);
    const isLiked = kind === "vote:" ? choice !== null : choice === kind;
    if (isMet) equal(isLiked, call === "like", `the last call has reported success, but the choice is ${choice}`);
  };
  return { steps, check };
}

/**
 * A client knows the version, and its click arrives. Another device clicks before the retry, and that click stands.
 * A click that has changed nothing can't be told from one that has never arrived, so it takes effect with its retry.
 */
function retryUndoesNothing(dice: Dice) {
  const earlier = Array.from({ length: dice.pick([0, 1, 2]) }, dice.call);
  const before = past(dice);
  const last = dice.call();
  const steps: Step[] = [...before, dice.read, ...earlier, { ...last, fault: "lose-answer" }, dice.elsewhere(), dice.elsewhere()];
  const meetsWish = (choice?: string | null) => (last.kind === "vote:" ? choice !== null : choice === last.kind) === (last.call === "like");
  const check = ({ choice, choiceBeforeLoss, choiceElsewhere }: Ending) => {
    if (meetsWish(choiceBeforeLoss) && !meetsWish(choiceElsewhere)) ok(meetsWish(choice), "a click has had no effect");
    else equal(choice, choiceElsewhere, "a retry has undone a later click");
  };
  return { steps, check };
}
