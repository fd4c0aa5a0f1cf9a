using System.Text.Json;

namespace RedisLocking.Abstractions.Tests.Fencing;

[Tier.Unit]
public sealed class FencingTokenJsonTests
{
    [Fact]
    public void Fencing_token_is_serialized_as_a_JSON_number() => JsonSerializer.Serialize(new FencingToken(42)).ShouldBe("42");

    [Theory]
    [InlineData(1)]
    [InlineData(1_700_000_000_000_000)]
    [InlineData(long.MaxValue)]
    public void Fencing_token_round_trips_through_JSON(long value)
    {
        var write = new FencedWrite(new FencingToken(value), "paid");

        var json = JsonSerializer.Serialize(write);

        json.ShouldBe($$"""{"Token":{{value}},"State":"paid"}""");
        JsonSerializer.Deserialize<FencedWrite>(json).ShouldBe(write);
    }

    [Fact]
    public void Fencing_token_is_deserialized_from_a_string_of_digits() =>
        JsonSerializer.Deserialize<FencedWrite>("""{"Token":"42","State":"paid"}""").ShouldBe(new FencedWrite(new FencingToken(42), "paid"));

    [Fact]
    public void Missing_fencing_token_is_deserialized_as_default_or_null()
    {
        JsonSerializer.Deserialize<FencedWrite>("""{"State":"paid"}""").ShouldBe(new FencedWrite(default, "paid"));
        JsonSerializer.Deserialize<FencingToken?>("null").ShouldBeNull();
    }

    [Theory]
    [InlineData("0")]
    [InlineData("-1")]
    [InlineData("1.5")]
    [InlineData("1e2")]
    [InlineData("9223372036854775808")]
    [InlineData("\"\"")]
    [InlineData("\"0\"")]
    [InlineData("\"x\"")]
    [InlineData("true")]
    [InlineData("null")]
    [InlineData("{}")]
    [InlineData("[1]")]
    public void Deserializing_an_invalid_fencing_token_throws(string json)
    {
        Should.Throw<JsonException>(() => JsonSerializer.Deserialize<FencingToken>(json));
        Should.Throw<JsonException>(() => JsonSerializer.Deserialize<FencedWrite>($$"""{"Token":{{json}}}"""));
    }

    private sealed record FencedWrite(FencingToken Token, string State);
}
