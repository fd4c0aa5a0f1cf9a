namespace RedisLocking.Abstractions.Tests.Names;

[Tier.Unit]
public sealed class LockNameTests
{
    [Theory]
    [InlineData("a")]
    [InlineData(" ")]
    [InlineData(" a ")]
    [InlineData("}{")]
    [InlineData("\0\r\n")]
    [InlineData("🔒")]
    [InlineData("e\u0301")]
    public void Lock_name_preserves_its_text(string text) => new LockName(text).Value.ShouldBe(text);

    [Fact]
    public void Null_lock_name_is_rejected() => Should.Throw<ArgumentNullException>(() => new LockName(null!)).ParamName.ShouldBe("value");

    [Fact]
    public void Empty_lock_name_is_rejected_with_the_limits() =>
        Should.Throw<ArgumentException>(() => new LockName("")).Message.ShouldContain("must not be empty. It must be 1 to 1,024 bytes");

    [Theory]
    [InlineData("x", 1024)]
    [InlineData("é", 512)]
    [InlineData("€", 341)]
    [InlineData("🔒", 256)]
    public void Lock_name_of_up_to_1024_bytes_is_accepted(string character, int count)
    {
        var text = string.Concat(Enumerable.Repeat(character, count));

        new LockName(text).Value.ShouldBe(text);
    }

    [Theory]
    [InlineData("x", 1025, 1025)]
    [InlineData("é", 513, 1026)]
    [InlineData("€", 342, 1026)]
    [InlineData("🔒", 257, 1028)]
    public void Lock_name_over_1024_bytes_is_rejected_with_the_limit_and_the_size(string character, int count, int bytes)
    {
        var text = string.Concat(Enumerable.Repeat(character, count));

        var exception = Should.Throw<ArgumentException>(() => new LockName(text));

        exception.ParamName.ShouldBe("value");
        exception.Message.ShouldContain($"1 to 1,024 bytes of UTF-8; this one has {bytes}");

        // The message must not include the whole name.
        exception.Message.Length.ShouldBeLessThan(300);
    }

    [Theory]
    [InlineData('\uD83D', "", 0)]
    [InlineData('\uDD12', "", 0)]
    [InlineData('\uD83D', "ab", 2)]
    public void Lock_name_with_an_unpaired_surrogate_is_rejected_with_its_index(char surrogate, string prefix, int index) =>
        Should.Throw<ArgumentException>(() => new LockName(prefix + surrogate)).Message.ShouldContain($"unpaired surrogate at index {index}");

    [Fact]
    public void Error_for_a_lock_name_that_is_too_long_escapes_control_characters()
    {
        var exception = Should.Throw<ArgumentException>(() => new LockName(new string('\n', 2000)));

        exception.Message.ShouldNotContain("\n\n");
        exception.Message.ShouldContain("\\u000A");
        exception.Message.ShouldContain("…");
    }

    [Fact]
    public void Lock_names_with_the_same_text_are_equal()
    {
        LockName name = "order:42";
        LockName same = string.Concat("order", ":42");

        name.ShouldBe(same);
        (name == same).ShouldBeTrue();
        (name != same).ShouldBeFalse();
        name.GetHashCode().ShouldBe(same.GetHashCode());
        name.Equals((object)same).ShouldBeTrue();
    }

    [Theory]
    [InlineData("a", "A")]
    [InlineData("a", "a ")]
    [InlineData("é", "e\u0301")]
    [InlineData("ß", "ss")]
    [InlineData("a", "a\0")]
    public void Lock_names_that_only_look_alike_are_not_equal(string left, string right)
    {
        (new LockName(left) == new LockName(right)).ShouldBeFalse();
        (new LockName(left) != new LockName(right)).ShouldBeTrue();
    }

    [Fact]
    public void Lock_name_is_not_equal_to_null_or_a_string()
    {
        LockName? none = null;

        (none == null).ShouldBeTrue();
        (none == new LockName("a")).ShouldBeFalse();
        (new LockName("a") == none).ShouldBeFalse();
        new LockName("a").Equals(none).ShouldBeFalse();
        new LockName("a").Equals((object)"a").ShouldBeFalse();
    }

    [Theory]
    [InlineData("order:42", "order:42")]
    [InlineData("a b é 🔒 {}", "a b é 🔒 {}")]
    [InlineData("a\nb", "a\\u000Ab")]
    [InlineData("\0", "\\u0000")]
    [InlineData("\u001B[31m", "\\u001B[31m")]
    [InlineData("\u007F\u0085", "\\u007F\\u0085")]
    [InlineData("a\u2028b\u2029", "a\\u2028b\\u2029")]
    [InlineData("\u202Egnp.exe", "\\u202Egnp.exe")]
    [InlineData("\u2066x\u2069", "\\u2066x\\u2069")]
    public void ToString_escapes_unsafe_characters_in_a_lock_name(string text, string printed)
    {
        new LockName(text).ToString().ShouldBe(printed);
        new LockName(text).Value.ShouldBe(text);
    }
}
