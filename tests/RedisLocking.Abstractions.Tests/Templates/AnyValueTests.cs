using System.Text;
using CsCheck;

namespace RedisLocking.Abstractions.Tests.Templates;

[Tier.Unit]
public sealed class AnyValueTests
{
    private const string Seed = "0000000000aB";

    private static readonly LockTemplate Pair = LockTemplate.Parse("pair:{a}:{b}");

    private static readonly Gen<string> Values = Gen.Select(
        Gen.OneOfConst("a", "B", "{", "}", "%", ":", "\t", "\0", "é", "\U0001F600", "\uD800", "\uFFFE").Array[0, 5],
        Gen.OneOfConst(1, 1, 100, 400),
        (parts, times) => "x" + string.Concat(Enumerable.Repeat(string.Concat(parts), times)));

    [Theory]
    [InlineData("pair:{a}:{b}")]
    [InlineData("pair:{a|trim|lower}:{b|upper|hash}")]
    public void Every_value_has_a_name_and_a_valid_name_stays(string text) => Gen.Select(Values, Values).Sample(
        (a, b) =>
        {
            var template = LockTemplate.Parse(text);
            var name = template.FormatAnyValue(a, b);
            if (Record.Exception(() => template.Format(a, b)) is not LockTemplateValueException)
                name.ShouldBe(template.Format(a, b));
        },
        seed: Seed, iter: 500, threads: 1);

    [Fact]
    public void Different_values_have_different_names() => Gen.Select(Values, Values).Array[50].Sample(
        pairs =>
        {
            var valid = pairs.Where(pair => IsUnicode(pair.Item1) && IsUnicode(pair.Item2)).Distinct().ToList();
            valid.Select(pair => Pair.FormatAnyValue(pair.Item1, pair.Item2)).Distinct().Count().ShouldBe(valid.Count);
        },
        seed: Seed, iter: 20, threads: 1);

    [Theory]
    [InlineData("{ada}")]
    [InlineData("a\tda")]
    public void Code_that_formats_the_name_takes_the_same_lock(string value) => Pair.FormatAnyValue(value, "b").ShouldBe(LockName.Format($"pair:{value}:b"));

    // Processes exclude each other by this name, so it must never change.
    [Fact]
    public void A_long_name_ends_in_the_hash_of_its_modified_values()
    {
        var whole = $"user:{new string('a', 2000)}";
        var hash = Convert.ToHexStringLower(System.Security.Cryptography.SHA256.HashData(Encoding.UTF8.GetBytes(whole)));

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

    private static bool IsUnicode(string value) => !value.Contains('\uD800', StringComparison.Ordinal) && !value.Contains('\uFFFE', StringComparison.Ordinal);
}
