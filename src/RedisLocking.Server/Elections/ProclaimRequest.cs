using System.Text.Json.Serialization;

namespace RedisLocking.Server.Elections;

/// <summary>A request to change the value of the leader.</summary>
[JsonUnmappedMemberHandling(JsonUnmappedMemberHandling.Disallow)]
internal sealed record ProclaimRequest
{
    /// <inheritdoc cref="CampaignRequest.Value"/>
    public required string Value { get; init; }
}
