using System.ComponentModel.DataAnnotations;
using System.Text.Json.Serialization;
using RedisLocking.Core.Locks.Elections;
using RedisLocking.Server.Locks;
using RedisLocking.Server.Problems;

namespace RedisLocking.Server.Elections;

/// <summary>A request to become the leader of an election.</summary>
[JsonUnmappedMemberHandling(JsonUnmappedMemberHandling.Disallow)]
internal sealed record CampaignRequest
{
    /// <summary>The value that the leader publishes: up to 65,536 bytes of UTF-8. It may be empty.</summary>
    public required string Value { get; init; }

    /// <inheritdoc cref="AcquireRequest.Ttl"/>
    [RegularExpression(AcquireRequest.DurationPattern)]
    public string? Ttl { get; init; }

    /// <summary>How long to wait while another candidate is the leader. The maximum is 60s, unless the service is configured otherwise. Default: 0s.</summary>
    [RegularExpression(AcquireRequest.DurationPattern)]
    public string? Wait { get; init; }

    /// <inheritdoc cref="AcquireRequest.Owner"/>
    [StringLength(128, MinimumLength = 1)]
    public string? Owner { get; init; }

    /// <summary>Validates the request, and converts it to acquire parameters.</summary>
    /// <exception cref="ProblemException">A property of the request is invalid.</exception>
    public AcquireParameters ToAcquireParameters(TimeSpan maxWait)
    {
        var request = new AcquireRequest { Ttl = Ttl, Wait = Wait, Owner = Owner };
        return AcquireParameters.From(request, maxWait) with { Form = Events.LockForm.Election, Value = ValidateValue(Value) };
    }

    /// <summary>Validates a leader's value and returns it.</summary>
    /// <exception cref="ProblemException">The value is invalid.</exception>
    public static string ValidateValue(string? value)
    {
        try
        {
            return LeaderValue.Validate(value!);
        }
        catch (ArgumentNullException)
        {
            throw ProblemException.BadRequest("value must be a string.");
        }
        catch (ArgumentException exception)
        {
            throw ProblemException.BadRequest(exception);
        }
    }
}
