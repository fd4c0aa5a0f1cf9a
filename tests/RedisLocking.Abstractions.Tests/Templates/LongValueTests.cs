using System.Security.Cryptography;
using System.Text;

namespace RedisLocking.Abstractions.Tests.Templates;

[Tier.Unit]
public sealed class LongValueTests
{
    // Normalization moves the mark below (U+0316) before the mark above (U+0301).
    private const string MarksOutOfOrder = "\u0301\u0316";

    private static readonly LockTemplate Hashed = LockTemplate.Parse("{value|lower|hash}");

    [Theory]
    [InlineData(2048, 1, true)]
    [InlineData(2050, 1, false)]
    [InlineData(32, 64, true)]
    [InlineData(32, 65, false)]
    [InlineData(30, 2000, true)]
    public void A_value_is_normalized_unless_more_than_2048_marks_are_in_runs_longer_than_30(int runLength, int runs, bool isNormalized)
    {
        var value = Repeat("a" + Repeat(MarksOutOfOrder, runLength / 2), runs);

        Hashed.Format(value.Replace('a', 'A')).Value.ShouldBe(Hash(isNormalized ? value.Normalize() : value));
    }

    [Theory]
    [InlineData("\u0F73")] // This character has combining class 0, but decomposes into two marks.
    [InlineData("\U0001D165\U0001D167")]
    public void Long_runs_of_decomposable_or_supplementary_marks_are_not_normalized(string marks)
    {
        var value = "a" + Repeat(marks, 2049);

        Hashed.Format(value).Value.ShouldBe(Hash(value));
        value.IsNormalized().ShouldBeFalse();
    }

    [Fact]
    public void A_value_that_fits_after_trimming_is_normalized()
    {
        var value = "a" + Repeat(MarksOutOfOrder, 250);

        LockTemplate.Parse("{value|lower|trim}").Format(value + new string(' ', 100_000)).Value.ShouldBe(value.Normalize());
    }

    [Fact]
    public void A_long_name_ends_with_the_hash_of_the_full_escaped_name()
    {
        var template = LockTemplate.Parse("é:{a}/{b}:end");
        string[] alphabet = ["a", ":", "%", "{", "\t", "é", "€", "\U0001F600"];
        var random = new Random(82);
        for (var round = 0; round < 200; round++)
        {
            var first = "x" + string.Concat(random.GetItems(alphabet, random.Next(200)));
            var second = "y" + string.Concat(random.GetItems(alphabet, random.Next(1025, 5000)));
            var fullName = $"é:{Escape(first)}/{Escape(second)}:end";

            // The name keeps its first 200 characters, or 199 to avoid splitting a surrogate pair.
            var prefixLength = char.IsHighSurrogate(fullName[199]) ? 199 : 200;
            var prefix = fullName[..prefixLength];

            template.FormatAnyValue(first, second).Value.ShouldBe($"{prefix}%%{Hash(fullName)}");
        }

        static string Escape(string value) => value.Replace("%", "%25").Replace(":", "%3A").Replace("{", "%7B");
    }

    [Fact]
    public void Formatting_a_million_separators_does_not_allocate_the_escaped_value()
    {
        var template = LockTemplate.Parse("user:{name}");
        var colons = new string(':', 1_000_000);
        _ = template.FormatAnyValue(colons[..2000]); // Exclude one-time allocations.
        var allocatedBefore = GC.GetAllocatedBytesForCurrentThread();

        template.FormatAnyValue(colons);
        Should.Throw<LockTemplateValueException>(() => template.Format(colons));

        // The escaped value would have three million characters.
        (GC.GetAllocatedBytesForCurrentThread() - allocatedBefore).ShouldBeLessThan(500_000);
    }

    private static string Repeat(string text, int count) => string.Concat(Enumerable.Repeat(text, count));

    private static string Hash(string text) => Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(text)));
}
