using System.Security.Cryptography;
using System.Text;

namespace RedisLocking.Abstractions.Tests.Templates;

[Tier.Unit]
public sealed class AnyValueTests
{
    private static readonly LockTemplate Pair = LockTemplate.Parse("pair:{a}:{b}");
    private static readonly string[] Parts = ["a", "B", "{", "}", "%", ":", "\t", "\0", "é", "\U0001F600", "\uD800", "\uFFFE"];
    private static readonly int[] Repetitions = [1, 1, 100, 400];

    [Theory]
    [InlineData("pair:{a}:{b}")]
    [InlineData("pair:{a|trim|lower}:{b|upper|hash}")]
    public void Every_value_has_a_name_and_a_valid_name_stays(string text)
    {
        var template = LockTemplate.Parse(text);

        foreach (var (a, b) in Pairs())
        {
            var name = template.FormatAnyValue(a, b);
            if (Record.Exception(() => template.Format(a, b)) is not LockTemplateValueException)
                name.ShouldBe(template.Format(a, b));
        }
    }

    [Fact]
    public void Different_values_have_different_names()
    {
        var valid = Pairs().Where(pair => IsUnicode(pair.A) && IsUnicode(pair.B)).Distinct().ToList();

        valid.Select(pair => Pair.FormatAnyValue(pair.A, pair.B)).Distinct().Count().ShouldBe(valid.Count);
    }

    [Theory]
    [InlineData("{ada}")]
    [InlineData("a\tda")]
    public void Code_that_formats_the_name_takes_the_same_lock(string value) => Pair.FormatAnyValue(value, "b").ShouldBe(LockName.Format($"pair:{value}:b"));

    // Processes of different versions rely on this name for mutual exclusion, so it must never change.
    [Fact]
    public void A_long_name_ends_in_the_hash_of_its_modified_values()
    {
        var whole = $"user:{new string('a', 2000)}";
        var hash = Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(whole)));

        LockTemplate.Parse("user:{name|lower}").FormatAnyValue(new string('A', 2000)).Value.ShouldBe($"{whole[..200]}%%{hash}");
    }

    [Fact]
    public void A_missing_value_has_no_name() => Should.Throw<LockTemplateValueException>(() => Pair.FormatAnyValue("a", " "));

    [Fact]
    public void Accepting_any_value_lets_a_request_proceed_unless_Reject_is_written()
    {
        var policies = new LockPolicies { AcceptAnyValue = true }
            .Add("patient", new LockPolicy { Wait = TimeSpan.FromSeconds(1) })
            .Add("strict", new LockPolicy { WhenValueIsMissing = WhenValueIsMissing.Reject });

        policies.For(new("a")).WhenValueIsMissing.ShouldBe(WhenValueIsMissing.Proceed);
        policies.For(new("a") { Policy = "patient" }).WhenValueIsMissing.ShouldBe(WhenValueIsMissing.Proceed);
        policies.For(new("a") { Policy = "strict" }).WhenValueIsMissing.ShouldBe(WhenValueIsMissing.Reject);
        policies.For(new("a") { WhenValueIsMissing = WhenValueIsMissing.Reject }).WhenValueIsMissing.ShouldBe(WhenValueIsMissing.Reject);
    }

    private static IEnumerable<(string A, string B)> Pairs()
    {
        var random = new Random(72);
        return Enumerable.Range(0, 1000).Select(_ => (Value(), Value()));

        string Value() => "x" + string.Concat(Enumerable.Repeat(string.Concat(random.GetItems(Parts, random.Next(5))), random.GetItems(Repetitions, 1)[0]));
    }

    private static bool IsUnicode(string value) => !value.Contains('\uD800', StringComparison.Ordinal) && !value.Contains('\uFFFE', StringComparison.Ordinal);
}
