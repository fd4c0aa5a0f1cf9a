using Payments.Charging;

namespace Payments.Simulation;

public enum ProviderEventType { Created, Pending, Completed }

/// <summary>Represents the body of a webhook request from <see cref="SimulatedProvider"/>.</summary>
public sealed record ProviderEvent(string Id, ProviderEventType Type, Charge Charge);
