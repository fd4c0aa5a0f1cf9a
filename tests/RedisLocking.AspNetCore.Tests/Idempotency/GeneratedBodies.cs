using System.Text;

namespace RedisLocking.AspNetCore.Tests.Idempotency;

/// <summary>Generates request bodies from a fixed seed. Changing them invalidates the expected values in <see cref="StoredDigestTests"/>.</summary>
internal static class GeneratedBodies
{
    public const string TokenField = "token";

    private const int Seed = 82;
    private const int SmallBodyCount = 200;
    private const int LargeBodyCount = 2;
    private const int LargeBodySize = 1_100_000;

    // Most small bodies are nearly empty. The others end close to a typical buffer size.
    private static readonly int[] BlockSizes = [0, 0, 0, 0, 4096, 65_536, 131_072];

    /// <summary>Returns many small bodies, of which half are damaged, and then two that need a temporary file.</summary>
    public static IEnumerable<(string ContentType, byte[] Body)> Create(string kind)
    {
        var random = new Random(Seed);
        for (var index = 0; index < SmallBodyCount + LargeBodyCount; index++)
        {
            var size = index < SmallBodyCount ? PickSizeNearBlockSize(random) : LargeBodySize;
            var (contentType, text) = CreateUndamagedBody(kind, random, size);
            var body = Encoding.UTF8.GetBytes(text);
            yield return (contentType, index % 2 == 0 ? body : Damage(body, random));
        }
    }

    private static int PickSizeNearBlockSize(Random random)
    {
        var blockSize = random.GetItems(BlockSizes, 1)[0];
        var offset = random.Next(-250, 50);
        return Math.Max(0, blockSize + offset);
    }

    private static (string ContentType, string Text) CreateUndamagedBody(string kind, Random random, int size)
    {
        var filler = new string(random.GetItems<char>("ab--", size));
        var boundary = random.GetItems(["b", "--ab", "0f8fad5b-d9cb-469f-a165-70867728950e", new string('b', 5000), ""], 1)[0];
        var byteOrderMark = size % 3 == 0 ? "\uFEFF" : "";
        return kind switch
        {
            "raw" => ("application/octet-stream", filler),
            "json" => ("application/json", $$"""{{byteOrderMark}}{ "z": "{{filler}}", "$type": "Zo\u00eb\n", "a": [1.0, null, "é", ""] }"""),
            "form" => ("application/x-www-form-urlencoded", $"z={filler}&{TokenField}=1&a=%C3%BC+é"),
            _ => ($"multipart/form-data; boundary={boundary}", string.Concat(
                FormatSection(boundary, "file", filler),
                FormatSection(boundary, TokenField, "1"),
                FormatSection(boundary, "empty", ""),
                $"--{boundary}--\r\n")),
        };
    }

    private static string FormatSection(string boundary, string name, string value) =>
        $"--{boundary}\r\nContent-Disposition: form-data; name={name}\r\n\r\n{value}\r\n";

    // Damage the start or the end of the body, because that's where its syntax is.
    private static byte[] Damage(byte[] body, Random random)
    {
        if (body.Length == 0)
            return body;

        var distance = random.Next(Math.Min(body.Length, 250));
        var isNearStart = random.Next(3) == 0;
        var position = isNearStart ? distance : body.Length - 1 - distance;
        var truncates = random.Next(2) == 0;
        if (truncates)
            return body[..position];

        body[position] = random.GetItems<byte>([0xFF, (byte)'\n', (byte)'x'], 1)[0];
        return body;
    }
}
