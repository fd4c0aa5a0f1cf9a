namespace RedisLocking.Abstractions.Tests.Templates;

[Tier.Unit]
public sealed class DefaultModifierTests
{
    [Theory]
    [InlineData("t:{header:X-Tenant|default:main}", null, "t:main")]
    [InlineData("t:{header:X-Tenant|default:main}", " ", "t:main")]
    [InlineData("t:{header:X-Tenant|default:main}", "acme", "t:acme")]
    [InlineData("t:{Tenant|lower|default:Main}", null, "t:main")]
    [InlineData("t:{Tenant|default:a:b}", "", "t:a%3Ab")]
    public void Default_replaces_a_missing_value_before_it_is_modified_and_escaped(string text, string? value, string name)
    {
        var template = LockTemplate.Parse(text);

        template.Format([value]).Value.ShouldBe(name);
        template.FormatAnyValue([value]).Value.ShouldBe(name);
    }

    [Theory]
    [InlineData("{Id|default}", "the modifiers are lower, upper, trim, hash, default:value")]
    [InlineData("{Id|default:}", "has an invalid default value")]
    [InlineData("{Id|default: none}", "without surrounding spaces, as in default:none")]
    [InlineData("{Id|default:a|default:b}", "has more than one default value")]
    public void Invalid_default_is_rejected_with_the_accepted_form(string text, string message) =>
        Should.Throw<FormatException>(() => LockTemplate.Parse(text)).Message.ShouldContain(message);
}
