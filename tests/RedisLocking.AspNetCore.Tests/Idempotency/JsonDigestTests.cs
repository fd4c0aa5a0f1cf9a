using System.Security.Cryptography;
using System.Text;
using System.Text.Json;
using RedisLocking.AspNetCore.Idempotency;

namespace RedisLocking.AspNetCore.Tests.Idempotency;

[Tier.Unit]
public sealed class JsonDigestTests
{
    private const int BodiesPerSeed = 1000;

    // The strings include names that differ only in case or escaping, and names whose UTF-8 and UTF-16 orders differ.
    private static readonly string[] Strings =
    [
        "", "a", "A", @"\u0061", "ab", "B", "_", "$type", @"\u0024id", "é", "É", @"\u00e9", "ß", "ı", "I", "\uFF5E", "\U00010428", @"\ud801\udc00",
        @"\""", @"\\", @"\n\/", "}],:", " ", new('x', 300), new string('x', 300) + @"\t",
    ];

    private static readonly string[] Literals = ["0", "-0", "1", "1.0", "-12.5e+3", "true", "false", "null"];
    private static readonly string[] Spaces = ["", "", "", " ", "\r\n\t"];

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    public void Digests_of_generated_JSON_match_the_released_algorithm(int seed)
    {
        var random = new Random(seed);
        var validCount = 0;
        for (var index = 0; index < BodiesPerSeed; index++)
        {
            var json = Encoding.UTF8.GetBytes(CreateValue(random, depth: 3));
            if (index % 3 == 0)
                json[random.Next(json.Length)] = Pick<byte>(random, [0xFF, 0xC3, .. "\"\\,}] 1"u8]);

            var expected = Hash(json, ReleasedJsonDigest.Append);
            Hash(json, JsonDigest.Append).ShouldBe(expected, $"Body {index}: {Encoding.UTF8.GetString(json)}");
            validCount += expected.IsValid ? 1 : 0;
        }

        validCount.ShouldBeInRange(BodiesPerSeed / 2, BodiesPerSeed * 9 / 10);
    }

    [Theory]
    [InlineData("1", 64, true)]
    [InlineData("[]", 64, false)]
    [InlineData("", 0, false)]
    [InlineData(" ", 0, false)]
    [InlineData("{} {}", 0, false)]
    [InlineData("""{"\ud800":1}""", 1, false)]
    public void Digests_at_the_limits_of_valid_JSON_match_the_released_algorithm(string value, int depth, bool isValid)
    {
        var json = Encoding.UTF8.GetBytes(string.Concat(Enumerable.Repeat("{\"a\":", depth)) + value + new string('}', depth));

        Hash(json, JsonDigest.Append).ShouldBe((Hash(json, ReleasedJsonDigest.Append).Digest, isValid));
    }

    // Together with the copy of the body, this limits a request to four times its size.
    [Theory]
    [InlineData("[", """{"id":#,"name":"Zo\u00eb","tags":["a"]}""", "]")]
    [InlineData("[", "0", "]")]
    [InlineData("{", "\"key#\":1", "}")]
    [InlineData("\"", @"abcdef\u002B", "\"")]
    public void Hashing_JSON_allocates_less_than_three_times_its_size(string prefix, string item, string suffix)
    {
        var items = Enumerable.Range(100_000, 20_000).Select(id => item.Replace("#", $"{id}", StringComparison.Ordinal));
        var json = Encoding.UTF8.GetBytes(prefix + string.Join(',', items) + suffix);

        var before = GC.GetAllocatedBytesForCurrentThread();
        var result = Hash(json, JsonDigest.Append);
        var allocated = GC.GetAllocatedBytesForCurrentThread() - before;

        result.IsValid.ShouldBeTrue();
        allocated.ShouldBeLessThan(3L * json.Length);
    }

    // The parts that precede an error are part of the stored digest too.
    private static (string Digest, bool IsValid) Hash(byte[] json, Action<IncrementalHash, ReadOnlyMemory<byte>> append)
    {
        using var hash = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
        var failure = Record.Exception(() => append(hash, json));
        (failure is null or JsonException or InvalidOperationException).ShouldBeTrue(failure?.ToString());
        return (Convert.ToHexString(hash.GetHashAndReset()), failure is null);
    }

    private static T Pick<T>(Random random, T[] choices) => choices[random.Next(choices.Length)];

    private static string CreateString(Random random) => random.Next(500) == 0 ? @"""\ud800""" : $"\"{Pick(random, Strings)}\"";

    private static string CreateValue(Random random, int depth)
    {
        var children = Enumerable.Range(0, random.Next(15) == 0 ? 40 : random.Next(5)).Select(_ => CreateValue(random, depth - 1));
        var value = random.Next(depth == 0 ? 2 : 5) switch
        {
            0 => Pick(random, Literals),
            1 => CreateString(random),
            2 => $"[{string.Join(',', children)}{Pick(random, Spaces)}]",
            _ => $"{{{Pick(random, Spaces)}{string.Join(',', children.Select(child => $"{CreateString(random)}{Pick(random, Spaces)}:{child}"))}}}",
        };
        return Pick(random, Spaces) + value + Pick(random, Spaces);
    }
}
