namespace RedisLocking.Abstractions.Tests.Templates;

[Tier.Unit]
public sealed class LockTemplateFormatTests
{
    private const int Sha256HexLength = 64;

    /// <summary>A combining mark whose uppercase form is the letter iota. Normalization reorders it with a following mark.</summary>
    private const string IotaBelow = "\u0345";

    private static readonly string[] Alphabet = [":", "/", "|", ",", ";", "=", "&", "#", "?", "%", "a", "b", "3A", " ", "x", "🔒", "é", "%3A", "\u2028"];

    [Theory]
    [InlineData("order:{id}", "42", "order:42")]
    [InlineData("{{{id}}}", "42", "{42}")]
    [InlineData("{id}", "a:b/c|d,e;f=g&h#i?j%k", "a%3Ab%2Fc%7Cd%2Ce%3Bf%3Dg%26h%23i%3Fj%25k")]
    [InlineData("{id|lower}", "ANN", "ann")]
    [InlineData("{id|upper}", "ann", "ANN")]
    [InlineData("{id|trim}", " \t ann\r\n", "ann")]
    [InlineData("{id|trim|upper|lower}", " Ann ", "ann")]
    [InlineData("{id}", " ann ", " ann ")]
    [InlineData("{id|lower}", "I", "i")]
    [InlineData("{id|hash}", "ann", "49915e0d7d4b402e3017d010bc1c0e83cac6c797d6c16e66340fe3268693a6a1")]
    public void Format_applies_modifiers_to_a_value_and_escapes_it(string template, string value, string name) =>
        LockTemplate.Parse(template).Format(value).Value.ShouldBe(name);

    [Theory]
    [InlineData("é", "e\u0301")]
    [InlineData("É", "e\u0301")]
    [InlineData("H\u0331", "\u1E96")] // Only the lowercase form has a precomposed character.
    [InlineData("\u212B", "\u00E5")]  // The ångström sign.
    public void Lower_modifier_folds_canonically_equivalent_values(string first, string second)
    {
        var template = LockTemplate.Parse("user:{name|lower}");

        template.Format(first).ShouldBe(template.Format(second));
        template.Format(first).Value.IsNormalized().ShouldBeTrue();
    }

    [Theory]
    [InlineData("ΟΔΟΣ", "οδος")]
    [InlineData("ΝΊΚΟΣ", "νίκος")]
    [InlineData("\u00B5", "\u03BC")] // The micro sign and the Greek letter mu.
    public void Lower_modifier_folds_letters_with_the_same_uppercase_form(string first, string second) =>
        LockTemplate.Parse("{name|lower}").Format(first).ShouldBe(LockTemplate.Parse("{name|lower}").Format(second));

    // Tests each character alone and followed by a combining mark.
    [Theory]
    [InlineData("lower", "")]
    [InlineData("upper", "")]
    [InlineData("lower", "\u0301")]
    [InlineData("upper", "\u0301")]
    public void Case_modifiers_produce_the_same_name_for_values_that_are_equal_ignoring_case(string modifier, string mark)
    {
        var template = LockTemplate.Parse($"{{name|{modifier}}}");
        var names = new Dictionary<string, string>(StringComparer.OrdinalIgnoreCase);
        var mismatches = new List<string>();

        // Normalization would reorder IotaBelow with the appended mark, so exclude that combination.
        var characters = GetAllowedCharacters().Where(character => mark.Length == 0 || character != IotaBelow);
        foreach (var character in characters)
        {
            var value = character + mark;
            var name = template.Format(value).Value;
            var isFirstVariant = names.TryAdd(value, name);
            if (!isFirstVariant && names[value] != name)
                mismatches.Add($"U+{(int)character[0]:X4}");
        }

        mismatches.ShouldBeEmpty();
    }

    // Old and new processes rely on these names for mutual exclusion.
    [Fact]
    public void Case_modifiers_match_version_0_1_0_except_for_letter_variants()
    {
        FindChangedCharacters("lower", text => text.Normalize().ToLowerInvariant().Normalize()).ShouldBe("µſͅςϐϑϕϖϰϱϵᲀᲁᲂᲃᲄᲅᲆᲇᲈẛ");
        FindChangedCharacters("upper", text => text.Normalize().ToUpperInvariant().Normalize()).ShouldBe("ϴẞ");
    }

    [Fact]
    public void Modifiers_are_applied_from_left_to_right()
    {
        LockTemplate.Parse("{x|hash|upper}").Format("ann").Value.ShouldBe(LockTemplate.Parse("{x|hash}").Format("ann").Value.ToUpperInvariant());
        LockTemplate.Parse("{x|upper|hash}").Format("ann").ShouldBe(LockTemplate.Parse("{x|hash}").Format("ANN"));
    }

    [Theory]
    [InlineData(null, "is missing or empty")]
    [InlineData("", "is missing or empty")]
    [InlineData(" \t\u00A0\r\n", "is missing or empty")]
    [InlineData("a\0b", "contains a control character")]
    [InlineData("a\nb", "contains a control character")]
    [InlineData("a\u0085b", "contains a control character")]
    [InlineData("a}b", "contains a brace")]
    [InlineData("{", "contains a brace")]
    [InlineData("a\uFFFEb", "is not valid Unicode")]
    public void Format_rejects_an_invalid_value_and_reports_the_placeholder_and_the_rule(string? value, string rule)
    {
        var template = LockTemplate.Parse("secret:{tenant}/{body:user.email|trim|lower}");

        var exception = Should.Throw<LockTemplateValueException>(() => template.Format("acme", value));

        exception.Message.ShouldBe($"The value of {{body:user.email|trim|lower}} {rule}.");
        exception.Placeholder.ShouldBeSameAs(template.Placeholders[1]);
    }

    [Theory] // Passed as a number, because an attribute argument can't contain an unpaired surrogate.
    [InlineData(0xD83D)]
    [InlineData(0xDD12)]
    public void Format_rejects_an_unpaired_surrogate_at_any_position(int surrogate)
    {
        var template = LockTemplate.Parse("{x}");

        foreach (var value in new[] { $"{(char)surrogate}", $"a{(char)surrogate}", $"{(char)surrogate}a", $"🔒{(char)surrogate}🔒" })
            Should.Throw<LockTemplateValueException>(() => template.Format(value)).Message.ShouldBe("The value of {x} is not valid Unicode.");
        template.Format("🔒a🔒").Value.ShouldBe("🔒a🔒");
    }

    [Fact]
    public void Name_that_is_too_long_is_reported_with_the_longest_placeholder_but_not_its_value()
    {
        var template = LockTemplate.Parse("a:{x}/{y}");

        // The literals and the first value use 4 of the 1,024 bytes.
        template.Format("1", new string('v', 1020)).Value.Length.ShouldBe(1024);

        var exception = Should.Throw<LockTemplateValueException>(() => template.Format("1", new string('v', 1021)));

        exception.Message.ShouldBe("The value of {y} makes the name of the lock longer than 1024 bytes.");

        // The limit applies to the UTF-8 bytes of the escaped values.
        Should.Throw<LockTemplateValueException>(() => template.Format(new string('/', 400), "1")).Placeholder.Path.ShouldBe("x");
        Should.Throw<LockTemplateValueException>(() => template.Format("1", new string('é', 10_000)));
    }

    [Fact]
    public void Hash_modifier_accepts_long_values_and_reserved_characters()
    {
        var template = LockTemplate.Parse("body:{x|hash}");

        template.Format(new string('{', 10_000) + "\n\0").Value.Length.ShouldBe("body:".Length + Sha256HexLength);
        Should.Throw<LockTemplateValueException>(() => template.Format("  ")).Message.ShouldContain("is missing or empty");
        Should.Throw<LockTemplateValueException>(() => template.Format("\uD83D")).Message.ShouldContain("is not valid Unicode");
    }

    [Theory]
    [InlineData("a:{x}", 0)]
    [InlineData("a:{x}", 2)]
    [InlineData("a", 1)]
    public void Format_rejects_the_wrong_number_of_values(string template, int count) =>
        Should.Throw<ArgumentException>(() => LockTemplate.Parse(template).Format(new string?[count])).ShouldNotBeOfType<LockTemplateValueException>();

    [Fact]
    public void Template_produces_the_same_name_as_LockName_Format() =>
        LockTemplate.Parse("a:{x}/{y}").Format("b:c", "100%").ShouldBe(LockName.Format($"a:{"b:c"}/{"100%"}"));

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(20_250_601)]
    public void Distinct_random_values_produce_distinct_names(int seed)
    {
        var random = new Random(seed);
        var template = LockTemplate.Parse("n:{x}:{y}, {z}/end");
        var valuesByName = new Dictionary<string, (string, string, string)>(StringComparer.Ordinal);
        for (var round = 0; round < 20_000; round++)
        {
            var values = (X: CreateRandomValue(), Y: CreateRandomValue(), Z: CreateRandomValue());
            var name = template.Format(values.X, values.Y, values.Z).Value;

            if (!valuesByName.TryAdd(name, values))
                valuesByName[name].ShouldBe(values, $"Different values produced the same lock name '{name}'.");
        }

        string CreateRandomValue() => "v" + string.Concat(random.GetItems(Alphabet, random.Next(5)));
    }

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    public void Format_returns_a_valid_name_or_throws_without_revealing_a_random_value(int seed)
    {
        var random = new Random(seed);
        var template = LockTemplate.Parse("n:{x|trim|lower}:{y|upper}");
        for (var round = 0; round < 20_000; round++)
        {
            var characters = new char[random.Next(1, 6)];
            for (var index = 0; index < characters.Length; index++)
                characters[index] = CreateRandomCharacter(random);
            var value = new string(characters);

            try
            {
                template.Format(value, value).Value.AsSpan().IndexOfAny("{}\r\n\0").ShouldBe(-1);
            }
            catch (LockTemplateValueException exception)
            {
                exception.Message.ShouldMatch(
                    @"^The value of \{(x\|trim\|lower|y\|upper)\} (is missing or empty|is not valid Unicode|contains a control character|contains a brace)\.$");
            }
        }
    }

    /// <summary>Returns a character from the range around the surrogates, from ASCII, or from the whole Basic Multilingual Plane.</summary>
    private static char CreateRandomCharacter(Random random)
    {
        if (random.Next(3) == 0)
            return (char)random.Next(0xD700, 0xE100);

        var limit = random.Next(2) == 0 ? 0x80 : 0x10000;
        return (char)random.Next(limit);
    }

    /// <summary>Returns the characters for which the modifier produces a different lock name than the previous version did.</summary>
    private static string FindChangedCharacters(string modifier, Func<string, string> formatAsPreviousVersion)
    {
        var template = LockTemplate.Parse($"{{name|{modifier}}}");
        var plain = LockTemplate.Parse("{name}");
        return string.Concat(GetAllowedCharacters().Where(character => template.Format(character) != plain.Format(formatAsPreviousVersion(character))));
    }

    /// <summary>Returns every character of the Basic Multilingual Plane that is allowed in a value.</summary>
    private static IEnumerable<string> GetAllowedCharacters() =>
        Enumerable.Range(0, 0xFFFE)
            .Select(code => (char)code)
            .Where(character => !char.IsSurrogate(character) && !char.IsWhiteSpace(character) && !char.IsControl(character) && character is not ('{' or '}'))
            .Select(char.ToString);
}
