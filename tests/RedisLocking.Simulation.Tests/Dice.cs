namespace RedisLocking.Simulation.Tests;

/// <summary>Generates random choices from a seed by using SplitMix64. Unlike the base class, it produces unrelated sequences for adjacent seeds.</summary>
internal sealed class Dice(int seed) : Random
{
    private ulong _state = (ulong)seed;

    /// <summary>Returns a number from <paramref name="min"/> to <paramref name="max"/>, inclusive.</summary>
    public int Between(int min, int max) => min + (int)(NextDouble() * (max - min + 1));

    public bool Chance(double probability) => NextDouble() < probability;

    public T OneOf<T>(params ReadOnlySpan<T> choices) => choices[Between(0, choices.Length - 1)];

    public TimeSpan UpTo(TimeSpan max) => max * NextDouble();

    /// <summary>Returns a duration for which each order of magnitude is equally likely.</summary>
    public TimeSpan NextLogUniform(TimeSpan min, TimeSpan max) => min * Math.Pow(max / min, NextDouble());

    public override double NextDouble()
    {
        // The multipliers and shifts are those of SplitMix64. The top 53 bits of the result fill the significand of a double.
        _state += 0x9E3779B97F4A7C15;
        var mixed = _state;
        mixed = (mixed ^ (mixed >> 30)) * 0xBF58476D1CE4E5B9;
        mixed = (mixed ^ (mixed >> 27)) * 0x94D049BB133111EB;
        return ((mixed ^ (mixed >> 31)) >> 11) / (double)(1L << 53);
    }
}
