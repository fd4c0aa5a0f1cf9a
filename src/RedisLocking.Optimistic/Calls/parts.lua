-- Splits a script call into parts. Calls that are made at the same time share one script call, because sending a script
-- call costs more than most of its work. Each part is executed or fails on its own.
--
-- KEYS     of the calling script: the keys that all parts share, then the keys of each part. A part refers to its keys by
--          their position among its own.
-- ARGV     of the calling script: two arguments of the call (see Calls/record.lua), then one MessagePack array for each
--          part. It contains the number of its keys, and its arguments, which are strings and numbers. A part whose
--          caller has given up has no arguments.
-- Returns  PARTS               the number of parts
--          begin_part(shared)  goes to the next part; shared is the number of keys that all parts share
--          is_abandoned()      whether the part has no arguments
--          take()              the next argument of the part
--          take_place()        the next argument as a position in KEYS, or 0 if it is 0
--          skip(count)         skips that many arguments
--          own_place(place)    converts a position of the part to a position in KEYS
--          place_of(place)     converts a position in KEYS to a position of the part
local PARTS = #ARGV - 2
local number_of_part = 0
local part, at, base, next_base

local function is_abandoned()
  return #part == 1
end

local function take()
  at = at + 1
  return part[at]
end

local function skip(count)
  at = at + count
end

local function own_place(place)
  return base + place
end

local function take_place()
  local place = take()
  return place > 0 and own_place(place) or 0
end

local function place_of(place)
  return place - base
end

local function begin_part(shared)
  number_of_part = number_of_part + 1
  part, at = cmsgpack.unpack(ARGV[2 + number_of_part]), 1
  base = next_base or shared
  next_base = base + part[1]
end
