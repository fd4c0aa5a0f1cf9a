using System.Globalization;

namespace RedisLocking.Abstractions.Tests.Names;

[Tier.Unit]
public sealed class LockNameFormatTests
{
    private static readonly string[] Alphabet = [":", "/", "|", ",", ";", "=", "&", "#", "?", "%", "{", "}", "a", "b", "3A", " ", "\n", "🔒", "", "%3A"];

    [Fact]
    public void Format_leaves_plain_values_readable() => LockName.Format($"transfer:{"alice"}:{42}").Value.ShouldBe("transfer:alice:42");

    [Theory]
    [InlineData("x:y", "x%3Ay")]
    [InlineData("a/b|c,d;e", "a%2Fb%7Cc%2Cd%3Be")]
    [InlineData("k=v&l#m?", "k%3Dv%26l%23m%3F")]
    [InlineData("100%", "100%25")]
    [InlineData("}{", "%7D%7B")]
    [InlineData("%3A", "%253A")]
    [InlineData("é 🔒\n", "é 🔒\n")]
    [InlineData("", "")]
    public void Format_escapes_special_characters_in_a_value(string value, string escaped) =>
        LockName.Format($"a:{value}").Value.ShouldBe("a:" + escaped);

    [Fact]
    public void Format_does_not_escape_literal_parts() => LockName.Format($"{{%}}:/{1}?{2}").Value.ShouldBe("{%}:/1?2");

    [Fact]
    public void Format_produces_distinct_names_for_values_that_contain_separators()
    {
        var first = LockName.Format($"{"x:y"}:{"z"}");
        var second = LockName.Format($"{"x"}:{"y:z"}");

        first.ShouldNotBe(second);
    }

    [Fact]
    public void Format_writes_numbers_in_the_invariant_culture()
    {
        var originalCulture = CultureInfo.CurrentCulture;
        try
        {
            CultureInfo.CurrentCulture = new CultureInfo("") { NumberFormat = { NumberDecimalSeparator = "," } };
            LockName.Format($"a:{1.5}").Value.ShouldBe("a:1.5");
        }
        finally
        {
            CultureInfo.CurrentCulture = originalCulture;
        }
    }

    [Fact]
    public void Format_applies_a_format_string() => LockName.Format($"a:{255:X4}").Value.ShouldBe("a:00FF");

    [Fact]
    public void Format_accepts_a_GUID_and_a_fencing_token()
    {
        var id = Guid.NewGuid();

        LockName.Format($"a:{id}:{new FencingToken(7)}").Value.ShouldBe($"a:{id}:7");
    }

    [Fact]
    public void Format_rejects_a_null_value_and_reports_the_preceding_text()
    {
        string? missing = null;

        Should.Throw<ArgumentException>(() => LockName.Format($"user:{missing}")).Message.ShouldContain("null (after 'user:')");
    }

    [Theory]
    [InlineData(":")]
    [InlineData("?")]
    public void Format_accepts_two_values_with_a_separator_between_them(string separator)
    {
        var name = separator == ":" ? LockName.Format($"{1}:{2}") : LockName.Format($"{1} ? {2}");

        name.Value.ShouldStartWith("1");
    }

    [Fact]
    public void Format_rejects_two_values_without_a_separator_between_them()
    {
        Should.Throw<ArgumentException>(() => LockName.Format($"{1}{2}")).Message.ShouldContain("no separator between them");
        Should.Throw<ArgumentException>(() => LockName.Format($"{1}-{2}")).Message.ShouldContain(": / | , ; = & # ?");
        Should.Throw<ArgumentException>(() => LockName.Format($"a:{1}:{2}%{3}"));
    }

    [Fact]
    public void Format_rejects_an_empty_name()
    {
        Should.Throw<ArgumentException>(() => LockName.Format($"")).Message.ShouldContain("must not be empty");
        Should.Throw<ArgumentException>(() => LockName.Format($"{""}")).Message.ShouldContain("must not be empty");
        Should.Throw<ArgumentException>(() => LockName.Format(default)).Message.ShouldContain("must not be empty");
    }

    // Each brace is escaped as three characters, so the name has 2 + (341 * 3) = 1,025 bytes.
    [Fact]
    public void Format_rejects_a_name_that_is_too_long_after_escaping() =>
        Should.Throw<ArgumentException>(() => LockName.Format($"a:{new string('{', 341)}")).Message.ShouldContain("1025");

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    [InlineData(20_250_601)]
    public void Format_never_produces_the_same_name_for_different_values(int seed)
    {
        var random = new Random(seed);
        var valuesByName = new Dictionary<string, (string, string, string)>(StringComparer.Ordinal);
        for (var round = 0; round < 20_000; round++)
        {
            var values = (X: CreateRandomValue(), Y: CreateRandomValue(), Z: CreateRandomValue());
            var name = LockName.Format($"n:{values.X}:{values.Y}, {values.Z}/end").Value;

            if (!valuesByName.TryAdd(name, values))
                valuesByName[name].ShouldBe(values, $"Different values produced the same lock name '{name}'.");
            name.AsSpan().IndexOfAny('{', '}').ShouldBe(-1);
        }

        string CreateRandomValue() => string.Concat(random.GetItems(Alphabet, random.Next(5)));
    }
}
