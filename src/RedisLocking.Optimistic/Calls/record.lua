-- Executes a call only once, however often it arrives. An answer may be lost, and the client then sends the call again. A
-- packet of an earlier attempt may also arrive much later. Therefore, if a call may change something, its answer is stored
-- beside the data. A refusal is stored too, because a late copy could find other data and succeed.
--
-- A client numbers its calls and sends them in lanes, with one call at a time in each lane. The record of a lane contains
-- the number and the answers of its last call that could write. If the same number arrives again, it gets the stored
-- answers. A smaller number belongs to a call that the client has abandoned. A client therefore has only as many records
-- as it has had calls in flight at once, and they are removed by their TTL.
--
-- An error of the whole script is not stored. If another copy is unanswered then, the client reports the outcome as unknown.
--
-- KEYS     of the calling script: the lane
-- ARGV     of the calling script: the number of the call, or 0 if it changes nothing; how long the record is kept, in ms;
--          and the parts
-- Returns  once(lane, shared, run, finish)
--                          what the script returns: the answers of all parts, or the stored answers. run executes a part,
--                          writes its answer, and returns whether it changed something. If run fails, it must not have
--                          changed anything. finish is called if something was changed.
--          tell(value)     adds a number or a string to the answer of the part
--          clear_answer()  empties the answer of the part
--          The answer is one flat table, because each nested table in a reply costs Redis more than its content. For each
--          part it contains the number of values, and then the values. For a part that failed with COMPARE, ENDED, LARGE or
--          LAYOUT, the values are -1 and the error. For an abandoned part, there are none.
--          If the server refuses an undeclared key, that part and all later ones have this error. The client sends them again,
--          in a script that may touch such keys.
-- Errors   STALE: the client has abandoned the call. TRYAGAIN: the hash slot is moving. Any other error of a part, if nothing was
--          changed before it.
-- Needs    Calls/parts.lua, Calls/failures.lua
local told, count, start = {}, 0, 0

local function tell(value)
  count = count + 1
  told[count] = value
end

local function clear_answer()
  count = start
end

local function recorded(lane, number)
  local last = redis.call('GET', lane)
  if not last then
    return nil
  end
  local digits, answers = string.match(last, '^(%d+) (.*)$')
  if tonumber(digits) == number then
    return cmsgpack.unpack(answers)
  end
  if tonumber(digits) > number then
    return { err = 'STALE the client had abandoned this call before it arrived' }
  end
  return nil
end

local function is_error_of_part(failure)
  local code = string.match(failure, '^(%u+) ')
  return code == 'COMPARE' or code == 'LAYOUT' or code == 'ENDED' or code == 'LARGE' or is_undeclared(failure)
end

local function once(lane, shared, run, finish)
  local number = tonumber(ARGV[1])
  local before = number > 0 and recorded(lane, number)
  if before then
    return before
  end

  local changed, undeclared = false, nil
  for _ = 1, PARTS do
    begin_part(shared)
    tell(0)
    start = count
    local done, wrote = true, false
    if undeclared then
      -- This part may rely on what the refused one should have done for all, such as removing entries that have ended.
      done, wrote = false, undeclared
    elseif not is_abandoned() then
      done, wrote = pcall(run)
    end
    if done then
      changed = changed or wrote
    else
      local failure = text_of(wrote)
      if not changed and not is_error_of_part(failure) then
        return { err = is_moving(failure) and 'TRYAGAIN the hash slot of the entries is moving' or failure }
      end
      undeclared = is_undeclared(failure) and failure
      clear_answer()
      tell(-1)
      tell(failure)
    end
    told[start] = count - start
  end

  -- Remove values that the last part had written before it failed.
  for i = #told, count + 1, -1 do
    told[i] = nil
  end
  if changed then
    finish()
  elseif number > 0 then
    -- A server without free memory accepts SET only after another command that writes.
    redis.pcall('PEXPIRE', lane, ARGV[2])
  end
  if number > 0 then
    redis.call('SET', lane, string.format('%.0f ', number) .. cmsgpack.pack(told), 'PX', ARGV[2])
  end
  return told
end
