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
            "ZRANK" => Array.FindIndex(members, member => member.Name == words[1]) is var rank and >= 0 ? (long)rank : null,
            "ZSCORE" => Array.Find(members, member => member.Name == words[1]) is { Name: not null } found ? FormatScore(found.Score) : null,
            "ZRANGE" => GetRange(members, words),
            "ZREVRANGE" => GetRange([.. Enumerable.Reverse(members)], words),
            "ZADD" => Add(),
            "ZREM" => RetainOnly(Array.FindAll(members, member => member.Name != words[1])),
            "ZREMRANGEBYSCORE" => RetainOnly(Array.FindAll(members, member => member.Score < ParseScore(words[1]) || member.Score > ParseScore(words[2]))),
            "ZPOPMIN" => Pop(),
            _ => throw new NotSupportedException($"The simulated Redis does not support {command}."),
        };

        long Add()
        {
            var updatesOnly = words[1] == "XX";
            var all = members.ToList();
            foreach (var pair in words[(updatesOnly ? 2 : 1)..].Chunk(2))
            {
                var existed = all.RemoveAll(member => member.Name == pair[1]) > 0;
                if (existed || !updatesOnly)
                    all.Add(new Member(pair[1], ParseScore(pair[0])));
            }

            all.Sort();
            Replace([.. all]);
            return all.Count - members.Length;
        }

        object[] Pop()
        {
            RetainOnly([.. members.Skip(1)]);
            return ToReply(members.Take(1), withScores: true);
        }

        long RetainOnly(Member[] kept)
        {
            if (kept.Length < members.Length)
                Replace(kept);
            return members.Length - kept.Length;
        }

        void Replace(Member[] next) => this[words[0]] = next.Length == 0 ? null : new Entry(Text: null, next, entry?.Ends ?? Entry.Never);
    }
}
