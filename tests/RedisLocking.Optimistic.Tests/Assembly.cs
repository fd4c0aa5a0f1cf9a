[assembly: Extended]
