#!lua name=likes
-- The functions that the benchmarks load into Valkey. Each post and each user is a sorted set, whose scores are times.

-- Adds likes, and counts the new ones. Only a script can keep a counter exact in one round trip.
-- The keys are the hash of the counters, and then a post and a user for each like. Returns the count of the last post.
redis.register_function('like', function(keys, times)
  local count
  for i = 1, #times do
    local post, user = keys[2 * i], keys[2 * i + 1]
    if redis.call('ZADD', post, 'NX', times[i], user) == 1 then
      redis.call('ZADD', user, times[i], post)
      count = redis.call('HINCRBY', keys[1], post, 1)
    else
      count = nil
    end
  end
  return count or redis.call('ZCARD', keys[#keys - 1])
end)

-- A feed without counters. This function saves the client CPU time, but costs the server more than a pipeline does.
-- The keys are a user, and then the posts. Returns the count of each post, and the times of the user's likes.
redis.register_function('feed', function(keys)
  local counts = {}
  for i = 2, #keys do
    counts[i - 1] = redis.call('ZCARD', keys[i])
  end
  return { counts, redis.call('ZMSCORE', unpack(keys)) }
end)
