using System.Globalization;

namespace RedisLocking.Simulation.Tests.Store;

/// <summary>Implements the sorted set commands.</summary>
internal sealed partial class Keyspace
{
    private static double ParseScore(string word) => word switch
    {
        "inf" => double.PositiveInfinity,
        "-inf" => double.NegativeInfinity,
        _ => double.Parse(word, CultureInfo.InvariantCulture),
    };

    private static string FormatScore(double score) => double.IsFinite(score) ? score.ToString(CultureInfo.InvariantCulture) : "inf";

    private static object[] ToReply(IEnumerable<Member> members, bool withScores) =>
        withScores ? [.. members.SelectMany(member => (string[])[member.Name, FormatScore(member.Score)])] : [.. members.Select(member => member.Name)];

    private static long? FindRank(Member[] members, string name)
    {
        var index = Array.FindIndex(members, member => member.Name == name);
        return index >= 0 ? index : null;
    }

    // The words are KEY START STOP [WITHSCORES]. A negative rank is measured from the end.
    private static object[] GetRange(Member[] members, string[] words)
    {
        var first = Math.Max(ParseRank(words[1]), 0);
        var last = ParseRank(words[2]);
        return ToReply(members.Skip(first).Take(last - first + 1), withScores: words.Length > 3);

        int ParseRank(string word)
        {
            var rank = (int)ParseInt64(word);
            return rank < 0 ? members.Length + rank : rank;
        }
    }

    private object? RunSortedSetCommand(string command, string[] words)
    {
        var entry = this[words[0]];
        if (entry?.Text is not null)
            return WrongType;
        var members = entry?.Members ?? [];
        return command switch
        {
            "ZCARD" => (long)members.Length,
            "ZRANK" => FindRank(members, words[1]),
            "ZSCORE" => FindRank(members, words[1]) is { } rank ? FormatScore(members[rank].Score) : null,
            "ZRANGE" => GetRange(members, words),
            "ZREVRANGE" => GetRange([.. Enumerable.Reverse(members)], words),
            "ZADD" => Add(),
            "ZREM" => RetainOnly(Array.FindAll(members, member => member.Name != words[1])),
            "ZREMRANGEBYSCORE" => RetainOnly(Array.FindAll(members, member => member.Score < ParseScore(words[1]) || member.Score > ParseScore(words[2]))),
            "ZPOPMIN" => Pop(),
            _ => throw new NotSupportedException($"The simulated Redis does not support {command}."),
        };

        // The words are KEY [XX] SCORE MEMBER [SCORE MEMBER ...]. Returns the number of new members.
        long Add()
        {
            var updatesOnly = words[1] == "XX";
            var firstScore = updatesOnly ? 2 : 1;
            var updated = members.ToList();
            foreach (var pair in words[firstScore..].Chunk(2))
            {
                var name = pair[1];
                var existed = updated.RemoveAll(member => member.Name == name) > 0;
                if (existed || !updatesOnly)
                    updated.Add(new Member(name, ParseScore(pair[0])));
            }

            updated.Sort();
            Replace([.. updated]);
            return updated.Count - members.Length;
        }

        object[] Pop()
        {
            RetainOnly([.. members.Skip(1)]);
            return ToReply(members.Take(1), withScores: true);
        }

        // Returns the number of removed members.
        long RetainOnly(Member[] kept)
        {
            if (kept.Length < members.Length)
                Replace(kept);
            return members.Length - kept.Length;
        }

        // Redis deletes an empty set.
        void Replace(Member[] next)
        {
            var expiresAt = entry?.ExpiresAt ?? KeyEntry.Never;
            this[words[0]] = next.Length == 0 ? null : new KeyEntry(Text: null, next, expiresAt);
        }
    }
}
