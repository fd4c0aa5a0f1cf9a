using System.Globalization;
using System.Text.Json;

namespace RedisLocking.Abstractions.Tests.DetachedLeases;

[Tier.Unit]
public sealed class LeaseHandleTests
{
    [Theory]
    [InlineData("")]
    [InlineData(" ")]
    [InlineData("a b")]
    [InlineData("a=")]
    [InlineData("a+b")]
    [InlineData("a/b")]
    [InlineData("é")]
    [InlineData("a\n")]
    public void Malformed_handle_text_is_rejected(string text)
    {
        Should.Throw<ArgumentException>(() => new LeaseHandle(text)).ParamName.ShouldBe("value");
        LeaseHandle.TryParse(text, CultureInfo.InvariantCulture, out var handle).ShouldBeFalse();
        handle.ShouldBeNull();
        Should.Throw<FormatException>(() => LeaseHandle.Parse(text, CultureInfo.InvariantCulture));
    }

    [Fact]
    public void Handle_longer_than_MaxLength_is_rejected()
    {
        new LeaseHandle(new string('a', LeaseHandle.MaxLength)).Value.Length.ShouldBe(LeaseHandle.MaxLength);

        // The message must not include the oversized text.
        Should.Throw<ArgumentException>(() => new LeaseHandle(new string('a', LeaseHandle.MaxLength + 1))).Message.Length.ShouldBeLessThan(200);
    }

    [Fact]
    public void Null_handle_text_is_rejected() => Should.Throw<ArgumentNullException>(() => new LeaseHandle(null!));

    [Fact]
    public void ToString_does_not_reveal_the_handle()
    {
        new LeaseHandle("Secret-1_x").ToString().ShouldBe("LeaseHandle");
        $"{new LeaseHandle("Secret-1_x")}".ShouldBe("LeaseHandle");
    }

    [Fact]
    public void Handles_with_the_same_text_are_equal()
    {
        var handle = new LeaseHandle("abc");
        var same = LeaseHandle.Parse("abc", null);
        var other = new LeaseHandle("abC");

        handle.ShouldBe(same);
        handle.GetHashCode().ShouldBe(same.GetHashCode());
        (handle == same).ShouldBeTrue();
        (handle != other).ShouldBeTrue();
        (handle == other).ShouldBeFalse();
        handle.Equals((object)"abc").ShouldBeFalse();
    }

    [Fact]
    public void Handle_is_serialized_as_a_JSON_string()
    {
        var json = JsonSerializer.Serialize(new HandleDocument(new LeaseHandle("ab-_9")));

        json.ShouldBe("""{"Handle":"ab-_9"}""");
        JsonSerializer.Deserialize<HandleDocument>(json).ShouldBe(new HandleDocument(new LeaseHandle("ab-_9")));
    }

    [Theory]
    [InlineData("""{"Handle":"a b"}""")]
    [InlineData("""{"Handle":""}""")]
    [InlineData("""{"Handle":7}""")]
    public void Deserializing_an_invalid_handle_throws(string json) => Should.Throw<JsonException>(() => JsonSerializer.Deserialize<HandleDocument>(json));

    private sealed record HandleDocument(LeaseHandle Handle);
}
