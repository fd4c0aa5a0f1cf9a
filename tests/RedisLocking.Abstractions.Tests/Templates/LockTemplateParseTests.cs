namespace RedisLocking.Abstractions.Tests.Templates;

[Tier.Unit]
public sealed class LockTemplateParseTests
{
    // Each expected placeholder has the form "source/path/modifiers", with "-" for no source. Placeholders are separated by "|".
    [Theory]
    [InlineData("nightly-report", "")]
    [InlineData("order:{id}", "-/id/")]
    [InlineData("register:{body:user.email|trim|lower}", "body/user.email/trim,lower")]
    [InlineData("{route:from}/{route:to}?{header:X-Tenant}/{form:name of it}", "route/from/|route/to/|header/X-Tenant/|form/name of it/")]
    [InlineData(
        "by:{claim:http://schemas.xmlsoap.org/ws/2005/05/identity/claims/name|hash}",
        "claim/http://schemas.xmlsoap.org/ws/2005/05/identity/claims/name/hash")]
    [InlineData("{{{id}}}", "-/id/")]
    [InlineData("{id}:{id}", "-/id/|-/id/")]
    public void Parse_finds_the_placeholders_of_a_template(string text, string placeholders)
    {
        var template = LockTemplate.Parse(text);

        var descriptions = template.Placeholders
            .Select(placeholder => $"{placeholder.Source ?? "-"}/{placeholder.Path}/{string.Join(',', placeholder.Modifiers)}");
        string.Join('|', descriptions).ShouldBe(placeholders);
    }

    [Fact]
    public void Parse_preserves_the_original_text_of_a_template()
    {
        var template = LockTemplate.Parse("a:{body:x.y|lower}");

        template.Text.ShouldBe("a:{body:x.y|lower}");
        template.ToString().ShouldBe(template.Text);
        template.Placeholders.ShouldHaveSingleItem().Text.ShouldBe("{body:x.y|lower}");
        template.Placeholders[0].ToString().ShouldBe("{body:x.y|lower}");
    }

    [Theory]
    [InlineData("", "is empty")]
    [InlineData("a:{", "'{' at index 2 that is not closed")]
    [InlineData("a:{id", "'{' at index 2 that is not closed")]
    [InlineData("a:{i{d}", "'{' at index 2 that is not closed")]
    [InlineData("a:{i{{d}", "'{' at index 2 that is not closed")]
    [InlineData("a:{id}}", "'}' at index 6 without a matching '{'; write '}}' for a literal brace")]
    [InlineData("}", "'}' at index 0 without a matching '{'")]
    [InlineData("a:{}", "placeholder {} at index 2, whose path is invalid")]
    [InlineData("a:{body:}", "placeholder {body:} at index 2, whose path is invalid")]
    [InlineData("a:{|lower}", "placeholder {|lower} at index 2, whose path is invalid")]
    [InlineData("a:{ id }", "placeholder { id } at index 2, whose path is invalid")]
    [InlineData("a:{:id}", "placeholder {:id} at index 2, whose source must consist of letters and digits")]
    [InlineData("a:{x-y:id}", "placeholder {x-y:id} at index 2, whose source")]
    [InlineData("a:{id|}", "unknown modifier '' in {id|} at index 2; the modifiers are lower, upper, trim, hash")]
    [InlineData("a:{id|Lower}", "unknown modifier 'Lower'")]
    [InlineData("a:{id|lower|base64}", "unknown modifier 'base64' in {id|lower|base64} at index 2")]
    [InlineData("{a}{b}", "no separator before the placeholder at index 3")]
    [InlineData("{a}-{b}", "put one of : / | , ; = & # ? between {a} and it")]
    public void Parse_rejects_an_invalid_template_and_reports_the_position_and_the_valid_syntax(string text, string message)
    {
        var exception = Should.Throw<FormatException>(() => LockTemplate.Parse(text));

        exception.Message.ShouldStartWith("The lock template '");
        exception.Message.ShouldContain(message);
        LockTemplate.TryParse(text, out var template).ShouldBeFalse();
        template.ShouldBeNull();
    }

    [Fact]
    public void Parse_rejects_a_literal_that_exceeds_the_name_limit()
    {
        LockTemplate.Parse(new string('é', 512)).Format().Value.Length.ShouldBe(512);
        Should.Throw<FormatException>(() => LockTemplate.Parse(new string('é', 512) + "x")).Message.ShouldContain("more than the 1024 bytes");
    }

    [Fact]
    public void Parse_rejects_an_unpaired_surrogate() =>
        Should.Throw<FormatException>(() => LockTemplate.Parse("a\uD83D")).Message.ShouldContain("not valid Unicode: it has an unpaired surrogate at index 1");

    [Fact]
    public void Parse_rejects_a_null_template() => Should.Throw<ArgumentNullException>(() => LockTemplate.Parse(null!));

    [Fact]
    public void TryParse_returns_false_for_null_and_true_for_a_valid_template()
    {
        LockTemplate.TryParse(null, out _).ShouldBeFalse();
        LockTemplate.TryParse("order:{id}", out var template).ShouldBeTrue();
        template.Format("42").Value.ShouldBe("order:42");
    }
}
