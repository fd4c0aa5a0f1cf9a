using System.Text;

namespace RedisLocking.Analyzers.Tests.Harness;

/// <summary>Represents source code with markup for its expected diagnostics, such as <c>{|RL0003:one.AcquireAsync(wait)|}</c>.</summary>
internal sealed record MarkedCode(string Text, IReadOnlyList<string> Expected)
{
    private const string MarkerStart = "{|";
    private const string MarkerEnd = "|}";

    public static MarkedCode Read(string source)
    {
        var text = new StringBuilder();
        var expected = new List<string>();
        var rest = source.ReplaceLineEndings("\n");
        while (true)
        {
            var start = rest.IndexOf(MarkerStart + "RL", StringComparison.Ordinal);
            if (start < 0)
                break;

            var end = rest.IndexOf(MarkerEnd, start, StringComparison.Ordinal);
            var idStart = start + MarkerStart.Length;
            var colon = rest.IndexOf(':', idStart);
            var id = rest[idStart..colon];
            var marked = rest[(colon + 1)..end];
            text.Append(rest.AsSpan(0, start));
            expected.Add(Describe(id, text.Length, marked));
            text.Append(marked);
            rest = rest[(end + MarkerEnd.Length)..];
        }

        return new MarkedCode(text.Append(rest).ToString(), expected);
    }

    public static string Describe(string id, int position, string marked) => $"{id} at {position}: {marked}";
}
